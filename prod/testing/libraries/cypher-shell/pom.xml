<!-- cypher-shell is under the GPL, so it only ever runs as a separate process. -->
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>graphdb</groupId>
  <artifactId>cypher-shell-tests</artifactId>
  <version>1</version>
  <dependencies>
    <dependency>
      <groupId>org.neo4j</groupId>
      <artifactId>cypher-shell</artifactId>
      <version>5.26.30</version>
    </dependency>
  </dependencies>
</project>
