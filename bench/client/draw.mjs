// Random graphs and queries for answers.mjs, in the Cypher that all three engines accept.
//
// The peers let a pattern use a relationship twice, so the queries exclude that themselves, and
// paths of variable length follow D, which has no cycle. The peers' sum of no values is null, and
// that of Cypher is 0, so every sum is wrapped in coalesce.

export class Draw {
  constructor(seed) {
    this.state = seed * 2654435761 + 1;
  }

  below(bound) {
    this.state = (Math.imul(this.state, 1664525) + 1013904223) >>> 0;
    return Math.floor((this.state / 2 ** 32) * bound);
  }
  pick(...choices) {
    const choice = choices[this.below(choices.length)];
    return typeof choice === 'function' ? choice() : choice;
  }
  word() {
    return `'${this.pick('', 'a', 'ab', 'Ab', 'b', 'bab', ' c ', 'é')}'`;
  }

  // Statements that create the graph.
  graph() {
    const labels = Array.from({ length: 2 + this.below(9) }, () => this.pick('A', 'B'));
    const maybe = text => (this.below(5) === 0 ? '' : text);
    const statements = labels.map((label, id) => `CREATE (:${label} {id: ${id}${
      maybe(`, n: ${this.below(7) - 2}`)}${maybe(`, s: ${this.word()}`)}${
      maybe(`, f: ${(this.below(9) / 2).toFixed(1)}`)}})`);
    for (let id = this.below(20); id > 0; --id) {
      const [a, b] = [this.below(labels.length), this.below(labels.length)];
      const type = this.pick('R', 'S', a < b ? 'D' : 'R');
      statements.push(`MATCH (a:${labels[a]} {id: ${a}}), (b:${labels[b]} {id: ${b}}) CREATE (a)-[:${
        type} {id: ${id}${maybe(`, w: ${this.below(4)}`)}}]->(b)`);
    }
    return statements;
  }

  node() {
    return this.pick(...this.nodes);
  }
  integer(depth) {
    const leaf = () => this.pick(`${this.node()}.n`, `${this.node()}.id`, `${this.below(4)}`,
      this.edges.length > 0 ? `${this.pick(...this.edges)}.w` : '1');
    const inner = () => this.integer(depth - 1);
    return depth === 0 ? leaf() : this.pick(leaf, leaf,
      () => `(${inner()} ${this.pick('+', '-', '*')} ${inner()})`,
      () => `(${inner()} ${this.pick('/', '%')} ${this.pick(2, 3)})`,
      () => `${this.pick('abs', 'sign')}(${inner()})`,
      () => `coalesce(${inner()}, ${inner()})`,
      () => `size(${this.text(depth - 1)})`,
      () => `CASE WHEN ${this.truth(depth - 1)} THEN ${inner()} ELSE ${inner()} END`,
      () => `CASE ${inner()} WHEN ${inner()} THEN 1 ELSE 0 END`);
  }
  text(depth) {
    const leaf = () => this.pick(`${this.node()}.s`, `${this.node()}.s`, this.word());
    const inner = () => this.text(depth - 1);
    return depth === 0 ? leaf() : this.pick(leaf, leaf,
      () => `${this.pick('toUpper', 'toLower', 'trim', 'ltrim', 'reverse')}(${inner()})`,
      () => `${this.pick('left', 'right')}(${inner()}, ${this.below(3)})`,
      () => `(${inner()} + ${inner()})`,
      () => `coalesce(${inner()}, ${inner()})`);
  }
  truth(depth) {
    const below = Math.max(depth - 1, 0);
    const compare = () => this.pick('=', '<>', '<', '<=', '>', '>=');
    const leaf = () => this.pick(
      () => `${this.integer(below)} ${compare()} ${this.integer(below)}`,
      () => `${this.node()}.f ${compare()} ${this.integer(below)}`,
      () => `${this.text(below)} ${compare()} ${this.text(below)}`,
      () => `${this.text(below)} ${this.pick('STARTS WITH', 'ENDS WITH', 'CONTAINS')} ${this.word()}`,
      () => `${this.node()}.s =~ '${this.pick('a.*', '.b', '[a-c]+')}'`,
      () => `${this.node()}.n IN [0, ${this.below(4)}]`,
      () => `${this.node()}.${this.pick('n', 's')} IS ${this.pick('', 'NOT ')}NULL`);
    return depth === 0 ? leaf() : this.pick(leaf, leaf,
      () => `(${this.truth(below)}) ${this.pick('AND', 'OR', 'XOR')} (${this.truth(below)})`,
      () => `NOT (${this.truth(below)})`);
  }
  value() {
    return this.pick(() => this.integer(2), () => this.text(1), () => this.truth(1));
  }

  place() {
    this.nodes.push(`v${this.nodes.length}`);
    return `(${this.nodes.at(-1)}${this.pick('', '', ':A', ':B')})`;
  }
  hop(name) {
    const inner = `[${name}${this.pick('', ':R', ':S', ':R|S')}]`;
    return this.pick(`-${inner}->`, `<-${inner}-`, `-${inner}-`);
  }
  match(keyword, start, hops) {
    let pattern = start;
    const own = [];
    for (let i = 0; i < hops; ++i) {
      own.push(`r${this.edges.length}`);
      this.edges.push(own.at(-1));
      pattern += this.hop(own.at(-1)) + (this.below(6) === 0 ? `(${this.node()})` : this.place());
    }
    const tests = own.flatMap((a, i) => own.slice(0, i).map(b => `${a}.id <> ${b}.id`));
    if (this.below(2) === 0) tests.push(`(${this.truth(2)})`);
    return `${keyword} ${pattern}${tests.length > 0 ? ` WHERE ${tests.join(' AND ')}` : ''} `;
  }
  projection() {
    const aggregate = () => this.pick('count(*)',
      () => `${this.pick('count', 'min', 'max', 'avg')}(${this.pick('', 'DISTINCT ')}${
        this.integer(1)})`,
      () => `coalesce(sum(${this.pick('', 'DISTINCT ')}${this.integer(1)}), 0)`,
      () => `${this.pick('count', 'min', 'max')}(${this.text(1)})`);
    return this.pick(
      () => `RETURN ${this.pick('', 'DISTINCT ')}${this.value()} AS x, ${this.value()} AS y`,
      () => `RETURN ${aggregate()} AS x, ${aggregate()} AS y`,
      () => `RETURN ${this.value()} AS x, ${aggregate()} AS y`,
      () => `WITH ${this.value()} AS x, count(*) AS y WHERE y > 1 RETURN x, y`,
      () => `RETURN coalesce(${this.integer(1)}, 9) AS x ORDER BY x${this.pick('', ' DESC')} SKIP ${
        this.below(3)} LIMIT ${1 + this.below(4)}`);
  }

  query() {
    this.nodes = [];
    this.edges = [];
    const first = this.below(6) === 0
      ? `MATCH ${this.place()}-[:D*${this.pick('1..2', '2..3', '1..5')}]->${this.place()} `
      : this.match('MATCH', this.place(), this.below(4));
    const second = this.pick('', '', '',
      () => this.match(this.pick('MATCH', 'OPTIONAL MATCH'), `(${this.node()})`, 1 + this.below(2)),
      () => `WITH * WHERE ${this.pick('', 'NOT ')}EXISTS { MATCH (${this.node()})${this.hop('')}() } `,
      'UNWIND [1, 2] AS u ');
    return first + second + this.projection();
  }
}
