// Each query returns the rows that break a rule of bank.cypher.

// @name no account is overdrawn
MATCH (a:Account) WHERE a.balance < 0 RETURN a.id, a.balance;

// @name the total never changes
MATCH (a:Account) WITH sum(a.balance) AS total WHERE total <> 2000 RETURN total;

// @name no payment is booked twice
MATCH ()-[p:PAID]->()
WITH p.reference AS reference, count(*) AS times WHERE times > 1
RETURN reference, times;
