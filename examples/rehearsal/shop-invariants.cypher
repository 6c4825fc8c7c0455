// @name stock and sales add up
MATCH (p:Product) WHERE p.stock < 0 OR p.stock + COUNT { (p)<-[:HAS]-() } <> p.received RETURN p;

// @name an order is paid once
MATCH (o:Order)<-[:FOR]-(m:Payment) WITH o, sum(m.cents) AS paid WHERE paid <> o.cents RETURN o, paid;
