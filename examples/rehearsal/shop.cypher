// A shop. Its checkout has several statements and is safe to repeat, but `cancel` and `visit` are not.

// @setup
CREATE CONSTRAINT FOR (p:Product) REQUIRE p.id IS UNIQUE;
// @setup
CREATE CONSTRAINT FOR (o:Order) REQUIRE o.key IS UNIQUE;
// @setup
CREATE FULLTEXT INDEX names FOR (p:Product) ON EACH [p.name];
// @setup
UNWIND range(1, 30) AS id
CREATE (:Product {id: id, name: ['red', 'green', 'blue'][id % 3] + ' item ' + id, cents: 100 + id,
                  stock: 20, received: 20}),
       (:Customer {id: id, visits: 0});

// @name checkout
// @weight 4
// @param key = uuid()
// @param customer = integer(1, 30)
// @param basket = list(1, 3, query(MATCH (p:Product) RETURN p.id))
:begin
MATCH (p:Product) WHERE p.id IN $basket AND p.stock > 0
RETURN collect(p.id) AS available, sum(p.cents) AS total;
MATCH (c:Customer {id: $customer}) WHERE NOT EXISTS { (:Order {key: $key}) }
CREATE (c)-[:PLACED]->(o:Order {id: randomUUID(), key: $key, cents: $total, at: datetime()})
RETURN o.id AS order;
MATCH (o:Order {key: $key, id: $order}), (p:Product) WHERE p.id IN $available
CREATE (o)-[:HAS {id: apoc.create.uuid()}]->(p)
SET p.stock = p.stock - 1, p.updatedAt = datetime();
:commit

// @name pay
// @then
MATCH (o:Order {key: $key})
MERGE (o)<-[:FOR]-(m:Payment) ON CREATE SET m.id = randomUUID(), m.cents = $total, m.at = datetime();

// @name cancel
// @param customer = integer(1, 30)
MATCH (:Customer {id: $customer})-->(o:Order) WHERE o.canceledAt IS NULL
WITH o ORDER BY o.key LIMIT 1 SET o.canceledAt = timestamp()
WITH o MATCH (o)-[h:HAS]->(p) SET p.stock = p.stock + 1 DELETE h;

// @name restock
// @param product = integer(1, 30)
MATCH (p:Product {id: $product}) SET p.received = p.received + 20 - p.stock, p.stock = 20;

// @name visit
// @param customer = integer(1, 30)
MATCH (c:Customer {id: $customer}) CALL apoc.atomic.add(c, 'visits', 1) YIELD newValue RETURN newValue;

// @name search
// @param word = choice('red', 'green', 'blu*')
CALL db.index.fulltext.queryNodes('names', $word, {limit: 5}) YIELD node, score RETURN node.id, score;

// @name best sellers
MATCH (p:Product)<-[:HAS]-(o) WHERE o.at > datetime() - duration('P30D')
RETURN p.id, count(o) AS sold, avg(o.cents) ORDER BY sold DESC, p.id LIMIT 5;

// @name history
// @param customer = integer(1, 30)
MATCH (c:Customer {id: $customer})
CALL apoc.path.subgraphNodes(c, {maxLevel: 2}) YIELD node RETURN labels(node), count(*);

// @name new index
// @once
CREATE INDEX IF NOT EXISTS FOR (o:Order) ON (o.at);
