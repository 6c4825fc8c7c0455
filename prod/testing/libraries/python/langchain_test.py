"""The quick starts of langchain-neo4j, with a fake embedder and a fake language model."""

import common
from common import LOGIN, MIDDLE, NEAREST, QUESTION, SIZE, TEXTS, rows, value
from langchain_core.documents import Document
from langchain_core.embeddings import Embeddings
from langchain_core.language_models import FakeListLLM
from langchain_neo4j import GraphCypherQAChain, Neo4jChatMessageHistory, Neo4jGraph, Neo4jVector
from langchain_neo4j.graphs.graph_document import GraphDocument, Node, Relationship


class Embedder(Embeddings):
    def embed_query(self, text):
        return common.embed(text)

    def embed_documents(self, texts):
        return [common.embed(text) for text in texts]


def numbers(documents):
    return [document.metadata["number"] for document in documents]


class LangChainTest(common.LibraryTest):
    def test_vector_store(self):
        documents = [Document(text, metadata={"number": i}) for i, text in enumerate(TEXTS)]
        store = Neo4jVector.from_documents(documents, Embedder(), **LOGIN)
        self.assertEqual(rows("MATCH (c:Chunk) RETURN size(c.embedding), count(*)"),
                         [[common.DIMENSIONS, SIZE]])
        found = store.similarity_search_with_score(TEXTS[MIDDLE], k=1)
        self.assertEqual(found[0][0].page_content, TEXTS[MIDDLE])
        self.assertAlmostEqual(found[0][1], 1, places=2)
        self.assertEqual(numbers(store.similarity_search(QUESTION, k=3)), NEAREST)
        self.assertEqual(
            numbers(store.similarity_search(QUESTION, k=2, filter={"number": {"$lt": MIDDLE}})),
            [MIDDLE - 1, MIDDLE - 2])
        again = Neo4jVector.from_existing_index(Embedder(), index_name="vector", **LOGIN)
        again.add_documents([Document(QUESTION, metadata={"number": -1})])
        self.assertEqual(numbers(again.as_retriever().invoke(QUESTION)), [-1, *NEAREST])

    def test_hybrid_search(self):
        store = Neo4jVector.from_texts([*TEXTS[:10], "Zanzibar"], Embedder(), search_type="hybrid",
                                       **LOGIN)
        found = store.similarity_search("3.2 Zanzibar", k=2)
        self.assertCountEqual([each.page_content for each in found], [TEXTS[3], "Zanzibar"])

    def test_embeddings_for_an_existing_graph(self):
        rows("UNWIND range(0, 9) AS i CREATE (:Book {title: 'Volume ' + i, number: i})")
        store = Neo4jVector.from_existing_graph(
            Embedder(), node_label="Book", text_node_properties=["title"],
            embedding_node_property="embedding", **LOGIN)
        self.assertEqual(numbers(store.similarity_search("4.3", k=3)), [4, 5, 3])

    def test_chat_history(self):
        history = Neo4jChatMessageHistory(session_id="chat", window=1, **LOGIN)
        for i in range(3):
            history.add_user_message(f"question {i}")
            history.add_ai_message(f"answer {i}")
        self.assertEqual([(message.type, message.content) for message in history.messages],
                         [("ai", "answer 1"), ("human", "question 2"), ("ai", "answer 2")])
        history.clear()
        self.assertEqual(value("MATCH (m:Message) RETURN count(m)"), 0)

    @common.needs_apoc
    def test_questions_about_a_graph(self):
        graph = Neo4jGraph(**LOGIN)
        ann, bern = Node(id="Ann", type="Person"), Node(id="Bern", type="City")
        lives = Relationship(source=ann, target=bern, type="LIVES_IN", properties={"since": 2020})
        graph.add_graph_documents([GraphDocument(nodes=[ann, bern], relationships=[lives])] * 2)
        graph.refresh_schema()
        self.assertIn("(:Person)-[:LIVES_IN]->(:City)", graph.schema)
        self.assertIn("LIVES_IN {since: INTEGER}", graph.schema)
        model = FakeListLLM(responses=["MATCH (:Person)-[r]->(c) RETURN c.id, r.since", "In Bern."])
        chain = GraphCypherQAChain.from_llm(model, graph=graph, allow_dangerous_requests=True,
                                            return_intermediate_steps=True)
        self.assertEqual(chain.invoke({"query": "Where does Ann live?"})["intermediate_steps"][1],
                         {"context": [{"c.id": "Bern", "r.since": 2020}]})
