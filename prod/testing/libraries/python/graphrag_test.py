"""The quick starts of neo4j-graphrag, with a fake embedder and a fake language model."""

import asyncio
import json

import common
from common import DIMENSIONS, MIDDLE, NEAREST, QUESTION, SIZE, TEXTS, driver, rows, value
from neo4j_graphrag import indexes, retrievers
from neo4j_graphrag.components.kg_writer import Neo4jWriter
from neo4j_graphrag.components.types import Neo4jGraph, Neo4jNode
from neo4j_graphrag.embeddings.base import Embedder as BaseEmbedder
from neo4j_graphrag.exceptions import Text2CypherRetrievalError
from neo4j_graphrag.experimental.pipeline.kg_builder import SimpleKGPipeline
from neo4j_graphrag.generation import GraphRAG
from neo4j_graphrag.llm import LLMInterface, LLMResponse
from neo4j_graphrag.schema import get_schema


class Embedder(BaseEmbedder):
    def embed_query(self, text):
        return common.embed(text)


class Model(LLMInterface):
    """Gives a fixed answer, or else repeats the prompt."""

    def __init__(self, answer=""):
        super().__init__("fake")
        self.answer = answer

    def invoke(self, input, message_history=None, system_instruction=None):
        return LLMResponse(content=self.answer or input)

    async def ainvoke(self, input, message_history=None, system_instruction=None):
        return self.invoke(input)


def create_vector_index():
    indexes.create_vector_index(driver, "vectors", label="Chunk", embedding_property="embedding",
                                dimensions=DIMENSIONS, similarity_fn="cosine")


def numbers(result):
    return [record["node"]["number"] for record in result.records]


class GraphRagTest(common.LibraryTest):
    def test_writer_and_retrievers(self):
        create_vector_index()
        indexes.create_fulltext_index(driver, "words", label="Chunk", node_properties=["text"])
        nodes = [Neo4jNode(id=str(i), label="Chunk", properties={"text": text, "number": i},
                           embedding_properties={"embedding": common.embed(text)})
                 for i, text in enumerate(TEXTS)]
        written = asyncio.run(Neo4jWriter(driver).run(Neo4jGraph(nodes=nodes)))
        self.assertEqual(written.status, "SUCCESS", written.metadata)
        self.assertEqual(rows("MATCH (c:Chunk) RETURN size(c.embedding), count(*)"),
                         [[DIMENSIONS, SIZE]])
        vector = retrievers.VectorRetriever(driver, "vectors", Embedder())
        self.assertEqual(numbers(vector.get_search_results(query_text=QUESTION, top_k=3)), NEAREST)
        self.assertEqual(numbers(vector.get_search_results(
            query_text=QUESTION, top_k=2, filters={"number": {"$lt": MIDDLE}})),
            [MIDDLE - 1, MIDDLE - 2])
        hybrid = retrievers.HybridRetriever(driver, "vectors", "words", Embedder())
        self.assertCountEqual(numbers(hybrid.get_search_results(
            query_text="1", query_vector=common.embed(QUESTION), top_k=2)), [1, MIDDLE])
        self.assertIn(TEXTS[MIDDLE], GraphRAG(vector, Model()).search(QUESTION).answer)

    def test_upsert_of_vectors(self):
        create_vector_index()
        ids = value("UNWIND range(0, $size - 1) AS i CREATE (c:Chunk)<-[:WROTE]-(:Author {i: i}) "
                    "RETURN collect(elementId(c))", size=SIZE)
        indexes.upsert_vectors(driver, ids, "embedding", [common.embed(text) for text in TEXTS])
        retriever = retrievers.VectorCypherRetriever(
            driver, "vectors", "MATCH (node)<--(a) RETURN a.i ORDER BY score DESC", Embedder())
        found = retriever.get_search_results(query_text=QUESTION, top_k=3)
        self.assertEqual([record[0] for record in found.records], NEAREST)

    def test_text_to_cypher_only_reads(self):
        def ask(answer):
            retriever = retrievers.Text2CypherRetriever(driver, Model(answer), neo4j_schema="Book")
            return retriever.get_search_results("Which books are there?").records
        rows("CREATE (:Book {title: 'Emma'})")
        with self.assertRaisesRegex(Text2CypherRetrievalError, "non-read-only"):
            ask("MATCH (b:Book) DELETE b")
        self.assertEqual([record[0] for record in ask("MATCH (b:Book) RETURN b.title")], ["Emma"])

    @common.needs_apoc
    def test_knowledge_graph_pipeline(self):
        extracted = {
            "nodes": [{"id": "0", "label": "Person", "properties": {"name": "Ann"}},
                      {"id": "1", "label": "City", "properties": {"name": "Bern"}}],
            "relationships": [{"type": "LIVES_IN", "start_node_id": "0", "end_node_id": "1"}]}
        pipeline = SimpleKGPipeline(
            Model(json.dumps(extracted)), driver, Embedder(), from_file=False, on_error="RAISE",
            schema={"node_types": ["Person", "City"], "relationship_types": ["LIVES_IN"],
                    "patterns": [("Person", "LIVES_IN", "City")]})
        for text in ("Ann lives in Bern.", "Bern is where Ann lives."):
            asyncio.run(pipeline.run_async(text=text))
        self.assertEqual(rows("MATCH (p:Person)-[:LIVES_IN]->(c:City) "
                              "RETURN p.name, c.name, COUNT { (p)-[:FROM_CHUNK]->(:Chunk) }"),
                         [["Ann", "Bern", 2]])
        self.assertIn("(:Person)-[:LIVES_IN]->(:City)", get_schema(driver, is_enhanced=True))
