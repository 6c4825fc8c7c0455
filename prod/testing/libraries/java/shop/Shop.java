package shop;

import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.data.neo4j.repository.config.EnableNeo4jRepositories;
import org.springframework.resilience.annotation.EnableResilientMethods;

/** A small Spring Data Neo4j application, set up as docs/developing/from-neo4j.md describes. */
@SpringBootApplication
@EnableResilientMethods
@EnableNeo4jRepositories(considerNestedRepositories = true)
class Shop {}
