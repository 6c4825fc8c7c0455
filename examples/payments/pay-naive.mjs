// Wrong: if the answer to COMMIT is lost, the driver runs the function again and charges twice.
export const pay = (session, payment) => session.executeWrite((tx) => tx.run(
  `MATCH (a:Account {name: $account})
   CREATE (a)-[:PAID]->(:Payment {id: $id})
   SET a.cents = a.cents - $cents`, payment));
