// Uses libraries for Neo4j as their manuals describe: node libraries.mjs FOLDER URL, where FOLDER
// has the packages of package.json. Each library begins with an empty graph.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { after, beforeEach, test } from 'node:test';

const [folder, url] = process.argv.slice(2);
const load = createRequire(`${folder}/`);
const neo4j = load('neo4j-driver');
const login = { url, username: 'neo4j', password: 'unused' };
const driver = neo4j.driver(url);
const plain = (value) => JSON.parse(JSON.stringify(value));

beforeEach(() => driver.executeQuery('MATCH (n) DETACH DELETE n'));
after(() => driver.close());

test('@neo4j/graphql', async () => {
  const { Neo4jGraphQL } = load('@neo4j/graphql');
  const library = new Neo4jGraphQL({
    driver,
    features: { authorization: { key: 'unused' } },
    typeDefs: `
      type Author @node {
        name: String!
        books: [Book!]! @relationship(type: "WROTE", direction: OUT, properties: "Wrote")
      }
      type Wrote @relationshipProperties { year: Int }
      type Book @node @fulltext(indexes: [{ indexName: "titles", queryName: "booksByTitle", fields: ["title"] }]) {
        title: String!
        sold: Int
        printed: DateTime
        authors: [Author!]! @relationship(type: "WROTE", direction: IN, properties: "Wrote")
      }
      type Note @node @authorization(validate: [{ where: { node: { owner: { eq: "$jwt.sub" } } } }]) {
        owner: String!
      }`,
  });
  const schema = await library.getSchema();
  await library.checkNeo4jCompat();
  await driver.executeQuery('CREATE FULLTEXT INDEX titles IF NOT EXISTS FOR (b:Book) ON EACH [b.title]');
  await library.assertIndexesAndConstraints();
  const send = (source, sub = 'ada') => load('graphql').graphql({ schema, source, contextValue: { jwt: { sub } } });
  const data = async (source, sub) => {
    const result = await send(source, sub);
    assert.ifError(result.errors?.[0]);
    return plain(Object.values(result.data)[0]);
  };
  assert.deepEqual(await data(`mutation { createAuthors(input: [{name: "Ann", books: {create: [
      {edge: {year: 2020}, node: {title: "A", sold: 1, printed: "2020-05-01T10:00:00Z"}},
      {edge: {year: 2022}, node: {title: "B", sold: 5}}]}}]) { info { nodesCreated } } }`),
  { info: { nodesCreated: 3 } });
  assert.deepEqual(await data('{ books(sort: [{title: ASC}]) { printed authors { name } } }'),
    [{ printed: '2020-05-01T10:00:00.000Z', authors: [{ name: 'Ann' }] }, { printed: null, authors: [{ name: 'Ann' }] }]);
  assert.deepEqual(await data(`mutation { updateBooks(where: {printed: {lt: "2021-01-01T00:00:00Z"}},
      update: {sold: {add: 2}}) { books { sold } } }`), { books: [{ sold: 3 }] });
  assert.deepEqual(await data('{ booksConnection { aggregate { node { sold { sum } printed { max } } } } }'),
    { aggregate: { node: { sold: { sum: 8 }, printed: { max: '2020-05-01T10:00:00.000Z' } } } });
  assert.deepEqual(await data(`{ authors { booksConnection(first: 1, sort: [{edge: {year: DESC}}]) {
      totalCount edges { node { title } } } } }`),
  [{ booksConnection: { totalCount: 2, edges: [{ node: { title: 'B' } }] } }]);
  const { edges } = await data(`{ booksByTitle(phrase: "a b^2", sort: [{score: DESC}]) {
      edges { score node { title authors { name } } } } }`);
  assert.deepEqual(edges.map(({ node }) => node.title + node.authors[0].name), ['BAnn', 'AAnn']);
  assert.equal(edges[0].score, 2 * edges[1].score);
  await data('mutation { createNotes(input: [{owner: "ada"}]) { notes { owner } } }');
  for (const source of ['{ notes { owner } }', 'mutation { deleteNotes { nodesDeleted } }',
    'mutation { createNotes(input: [{owner: "ada"}]) { info { nodesCreated } } }']) {
    assert.equal((await send(source, 'bo')).errors?.[0].message, 'Forbidden', source);
  }
  assert.deepEqual(await data('{ notes { owner } }'), [{ owner: 'ada' }]);
  assert.deepEqual(await data('mutation { deleteAuthors(delete: {books: {}}) { nodesDeleted } }'), { nodesDeleted: 3 });
});

test('@neo4j/introspector', async (t) => {
  await driver.executeQuery(`CREATE (a:Author {name: 'Ann'})-[:WROTE {year: 2020}]->(:Book {tags: ['x'], price: 1.5}),
                                    (a)-[:WROTE]->(:Book {tags: ['y']})`);
  const older = load('neo4j-driver-5').driver(url);
  t.after(() => older.close());
  const types = await load('@neo4j/introspector').toGraphQLTypeDefs(() => older.session());
  for (const line of ['name: String!', 'tags: [String!]!', 'price: Float\n', 'year: BigInt\n', 'wroteBooks: [Book!]!']) {
    assert.ok(types.includes(line), `${line} in ${types}`);
  }
});

test('neogma', async (t) => {
  const { ModelFactory, Neogma } = load('neogma');
  const neogma = new Neogma(login);
  t.after(() => neogma.driver.close());
  const model = (label, relationships) => ModelFactory(
    { label, schema: { id: { type: 'string', required: true } }, primaryKeyField: 'id', relationships }, neogma);
  const Orders = model('Order');
  const Users = model('User', { Orders: { model: Orders, direction: 'out', name: 'PLACED' } });
  const user = await Users.createOne({ id: 'u', Orders: { properties: [{ id: 'o' }] } });
  assert.deepEqual((await user.findRelationships({ alias: 'Orders' })).map(({ target }) => target.id), ['o']);
  assert.equal(await user.delete({ detach: true }), 1);
});

test('neode', async (t) => {
  const Neode = load('neode');
  const neode = new Neode(url, login.username, login.password);
  t.after(() => neode.close());
  neode.model('Person', {
    name: { type: 'string', primary: true },
    age: 'int',
    knows: { type: 'relationships', relationship: 'KNOWS', direction: 'out', target: 'Person', eager: true },
  });
  const ann = await neode.create('Person', { name: 'Ann', age: 30 });
  await ann.relateTo(await neode.merge('Person', { name: 'Bob' }), 'knows');
  await ann.update({ age: 31 });
  const found = await (await neode.first('Person', 'name', 'Ann')).toJson();
  assert.deepEqual([found.age, found.knows.map(({ node }) => node.name)], [31, ['Bob']]);
});

test('LangChain, Neo4jGraph', async (t) => {
  const { Neo4jGraph } = load('@langchain/neo4j');
  const graph = await Neo4jGraph.initialize({ ...login, enhancedSchema: true });
  t.after(() => graph.close());
  const nodes = [{ id: 'Ann', type: 'Human', properties: { age: 30 } }, { id: 'Bern', type: 'City', properties: {} }];
  const relationships = [{ source: nodes[0], target: nodes[1], type: 'LIVES_IN', properties: { since: 2020 } }];
  for (let round = 0; round < 2; ++round) {
    await graph.addGraphDocuments([{ nodes, relationships, source: { pageContent: 'Ann lives in Bern.', metadata: {} } }],
      { baseEntityLabel: true, includeSource: true });
  }
  assert.deepEqual(await graph.query('MATCH (:Document)-->(a:Human)-[r]->(b) RETURN a.id AS a, type(r) AS r, b.id AS b'),
    [{ a: 'Ann', r: 'LIVES_IN', b: 'Bern' }]);
  await graph.refreshSchema();
  assert.match(graph.getSchema(), /Human\) ?- ?\[: ?LIVES_IN\] ?-> ?\(:City\)/);
  assert.match(graph.getSchema(), /`since`: FLOAT Min: 2020/);
});

test('LangChain, Neo4jVectorStore', async (t) => {
  const { Neo4jVectorStore } = load('@langchain/neo4j');
  // The embeddings are made up: they count three words, and know no others.
  const embed = (text) => ['cat', 'dog', 'fish'].map((word) => text.split(word).length - 0.9);
  const embeddings = { embedQuery: async (text) => embed(text), embedDocuments: async (all) => all.map(embed) };
  const opened = async (opening) => {
    const store = await opening;
    t.after(() => store.close());
    return store;
  };
  const texts = ['cat cat', 'cat and dog', 'dog', 'fish from Zanzibar'];
  const contents = async (found) => (await found).map(({ pageContent }) => pageContent);
  const hybrid = await opened(Neo4jVectorStore.fromTexts(
    texts, texts.map((_, rank) => ({ rank })), embeddings, { ...login, searchType: 'hybrid' }));
  assert.deepEqual((await contents(hybrid.similaritySearch('cat Zanzibar', 4))).slice(0, 2).sort(),
    ['cat cat', 'fish from Zanzibar']);
  const plainStore = await opened(Neo4jVectorStore.fromExistingIndex(embeddings, { ...login, indexName: 'vector' }));
  assert.deepEqual(await contents(plainStore.similaritySearch('dog', 2)), ['dog', 'cat and dog']);
  assert.deepEqual(await contents(plainStore.similaritySearch('dog', 1, { filter: { rank: { $lt: 2 } } })),
    ['cat and dog']);
  await driver.executeQuery(`CREATE (:Pet {kind: 'fish'}), (:Pet {kind: 'dog'})`);
  const ofGraph = await opened(Neo4jVectorStore.fromExistingGraph(embeddings, {
    ...login, indexName: 'pets', nodeLabel: 'Pet', textNodeProperties: ['kind'], embeddingNodeProperty: 'embedding' }));
  assert.match((await contents(ofGraph.similaritySearch('fish', 1)))[0], /kind: fish/);
});
