// Right: a repetition finds the payment by its id and changes nothing.
export const pay = (session, payment) => session.executeWrite((tx) => tx.run(
  `MATCH (a:Account {name: $account})
   MERGE (a)-[:PAID]->(:Payment {id: $id})
   ON CREATE SET a.cents = a.cents - $cents`, payment));
