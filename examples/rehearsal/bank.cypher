// A small bank, for graphdb-sim rehearse. See docs/simulator/rehearse.md.

// @setup
CREATE CONSTRAINT account_id FOR (a:Account) REQUIRE a.id IS UNIQUE;

// @setup
UNWIND range(1, 20) AS id CREATE (:Account {id: id, balance: 100});

// @name transfer
// @weight 6
// @param from = query(MATCH (a:Account) RETURN a.id)
// @param to = integer(1, 20)
// @param amount = choice(10, 25, 60)
// @param reference = uuid()
MATCH (a:Account {id: $from}), (b:Account {id: $to})
WHERE a <> b
  AND a.balance >= $amount
SET a.balance = a.balance - $amount, b.balance = b.balance + $amount
CREATE (a)-[:PAID {amount: $amount, reference: $reference}]->(b)
RETURN a.balance;

// @name open an account
// @param id = sequence(1000)
CREATE (:Account {id: $id, balance: 0});

// @name archive payments
// @param id = integer(1, 20)
MATCH (:Account {id: $id})-[p:PAID]->() DELETE p;

// @name show an account
// @weight 4
// @param id = integer(1, 20)
MATCH (a:Account {id: $id})
OPTIONAL MATCH (a)-[p:PAID]-()
RETURN a.balance, count(p);
