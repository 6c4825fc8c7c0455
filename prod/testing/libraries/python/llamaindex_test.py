"""The quick starts of LlamaIndex's vector store and property graph store for Neo4j."""

import re

import common
from common import LOGIN, MIDDLE, NEAREST, QUESTION, SIZE, TEXTS, rows, value
from llama_index.core import (Document, PropertyGraphIndex, Settings, StorageContext,
                              VectorStoreIndex)
from llama_index.core.embeddings import BaseEmbedding
from llama_index.core.graph_stores import EntityNode, Relation
from llama_index.core.llms import CompletionResponse, MockLLM
from llama_index.core.vector_stores import MetadataFilter, MetadataFilters, VectorStoreQuery
from llama_index.graph_stores.neo4j import Neo4jPropertyGraphStore
from llama_index.vector_stores.neo4jvector import Neo4jVectorStore


class Embedder(BaseEmbedding):
    def _get_text_embedding(self, text):
        return common.embed(text)

    _get_query_embedding = _get_text_embedding

    async def _aget_query_embedding(self, query):
        return common.embed(query)


class Extractor(MockLLM):
    """Finds in each passage that it precedes the next one."""

    def complete(self, prompt, formatted=False, **options):
        passage = re.search(r"Passage (\d+) of", prompt)
        return CompletionResponse(
            text=f"(Part {passage[1]}, precedes, Part {int(passage[1]) + 1})" if passage else "?")


Settings.embed_model = Embedder()
Settings.llm = Extractor()


def documents(count):
    return [Document(id_=f"d{i}", text=text, metadata={"number": i})
            for i, text in enumerate(TEXTS[:count])]


def numbers(found):
    return [each.metadata["number"] for each in found]


class LlamaIndexTest(common.LibraryTest):
    def index(self, count, **options):
        store = Neo4jVectorStore(embedding_dimension=common.DIMENSIONS, **LOGIN, **options)
        return VectorStoreIndex.from_documents(
            documents(count), storage_context=StorageContext.from_defaults(vector_store=store))

    def test_vector_store(self):
        index = self.index(SIZE)
        self.assertEqual(rows("MATCH (c:Chunk) RETURN size(c.embedding), count(*)"),
                         [[common.DIMENSIONS, SIZE]])
        self.assertEqual(numbers(index.as_query_engine().query(QUESTION).source_nodes), NEAREST[:2])
        before = MetadataFilters(filters=[MetadataFilter(key="number", operator="<", value=MIDDLE)])
        self.assertEqual(numbers(index.as_retriever(filters=before).retrieve(QUESTION)),
                         [MIDDLE - 1, MIDDLE - 2])
        index.delete_ref_doc(f"d{MIDDLE}")
        self.assertEqual(numbers(index.as_retriever().retrieve(QUESTION)), NEAREST[1:])

    def test_hybrid_search(self):
        index = self.index(10, hybrid_search=True)
        index.insert(Document(text="Zanzibar", metadata={"number": 99}))
        self.assertCountEqual(numbers(index.as_retriever().retrieve("3.2 Zanzibar")), [3, 99])

    @common.needs_apoc
    def test_property_graph_index(self):
        store = Neo4jPropertyGraphStore(**LOGIN)
        PropertyGraphIndex.from_documents(documents(10), property_graph_store=store)
        self.assertEqual(value("MATCH (:__Entity__)-[r:Precedes]->() RETURN count(r)"), 10)
        self.assertIn({"start": "entity", "type": "Precedes", "end": "entity"},
                      store.get_schema(refresh=True)["relationships"])
        index = PropertyGraphIndex.from_existing(property_graph_store=store)
        retriever = index.as_retriever(include_text=False, similarity_top_k=1)
        self.assertCountEqual([each.text for each in retriever.retrieve("Part 4.2")],
                              ["Part 3 -> Precedes -> Part 4", "Part 4 -> Precedes -> Part 5"])

    @common.needs_apoc
    def test_property_graph_store(self):
        store = Neo4jPropertyGraphStore(**LOGIN)
        store.upsert_nodes([EntityNode(name=text, label="PASSAGE", properties={"number": i},
                                       embedding=common.embed(text))
                            for i, text in enumerate(TEXTS)])
        store.upsert_relations([Relation(source_id=source, label="NEXT", target_id=target)
                                for source, target in zip(TEXTS, TEXTS[1:])])
        self.assertEqual(rows("MATCH (p:PASSAGE) RETURN size(p.embedding), count(*)"),
                         [[common.DIMENSIONS, SIZE]])
        found, _ = store.vector_query(
            VectorStoreQuery(query_embedding=common.embed(QUESTION), similarity_top_k=3))
        self.assertEqual([node.properties["number"] for node in found], NEAREST)
        self.assertCountEqual([source.name for source, _, _ in store.get_rel_map(found[:1])],
                              TEXTS[MIDDLE - 2:MIDDLE + 2])
        self.assertIn("(:PASSAGE)-[:NEXT]->(:PASSAGE)", store.get_schema_str(refresh=True))
        store.delete(entity_names=[TEXTS[MIDDLE]])
        self.assertEqual(value("MATCH ()-[r:NEXT]->() RETURN count(r)"), SIZE - 3)
