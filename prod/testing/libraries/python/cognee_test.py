"""cognee's graph adapter for Neo4j, with the calls that its pipelines make."""

import asyncio

import common
from cognee.infrastructure.databases.graph.neo4j_driver.adapter import Neo4jAdapter
from cognee.infrastructure.engine import DataPoint
from common import MIDDLE, SIZE, TEXTS, rows


class Passage(DataPoint):
    text: str
    embedding: list[float]


class CogneeTest(common.LibraryTest):
    def run_with_adapter(self, steps):
        async def run():
            adapter = Neo4jAdapter(*common.LOGIN.values())
            try:
                await adapter.initialize()
                self.assertTrue(await adapter.is_empty())
                await steps(adapter)
                await adapter.delete_graph()
                self.assertTrue(await adapter.is_empty())
            finally:
                await adapter.close()
        asyncio.run(run())

    async def read_and_delete(self, adapter, ids):
        """`ids` are those of a chain of the passages."""
        self.assertEqual((await adapter.get_node(ids[MIDDLE]))["embedding"],
                         common.embed(TEXTS[MIDDLE]))
        self.assertCountEqual([each["text"] for each in await adapter.get_neighbors(ids[MIDDLE])],
                              [TEXTS[MIDDLE - 1], TEXTS[MIDDLE + 1]])
        forward, backward = (ids[0], ids[1], "precedes"), (ids[1], ids[0], "precedes")
        self.assertEqual(await adapter.has_edges([forward, backward]), [forward])
        nodes, edges = await adapter.get_neighborhood([ids[MIDDLE]], depth=2)
        self.assertCountEqual([id for id, _ in nodes], ids[MIDDLE - 2:MIDDLE + 3])
        self.assertEqual(len(edges), 4)
        await adapter.delete_nodes(ids[:1])
        nodes, edges = await adapter.get_graph_data()
        self.assertEqual(sorted(id for id, _ in nodes), sorted(ids[1:]))
        self.assertEqual(sorted(edge[:2] for edge in edges), sorted(zip(ids[1:], ids[2:])))

    @common.needs_apoc
    def test_writes_and_reads(self):
        async def steps(adapter):
            passages = [Passage(text=text, embedding=common.embed(text)) for text in TEXTS]
            ids = [str(passage.id) for passage in passages]
            edges = [(source, target, "precedes", {"weight": 0.5})
                     for source, target in zip(ids, ids[1:])]
            await adapter.add_nodes(passages)
            await adapter.add_nodes(passages[:3])
            await adapter.add_edges(edges)
            await adapter.add_edges(edges[:3])
            self.assertEqual(rows("MATCH (:Passage)-[r]->(:Passage) RETURN r.weight, count(r)"),
                             [[0.5, SIZE - 1]])
            await self.read_and_delete(adapter, ids)
        self.run_with_adapter(steps)

    def test_reads(self):
        """The adapter writes with APOC, so only this test can confirm its reads on Neo4j."""
        async def steps(adapter):
            ids = [f"passage-{i}" for i in range(SIZE)]
            rows("UNWIND $nodes AS node CREATE (n:__Node__:Passage) SET n = node "
                 "WITH collect(n) AS ns UNWIND range(1, size(ns) - 1) AS i "
                 "WITH ns[i - 1] AS a, ns[i] AS b "
                 "CREATE (a)-[:precedes {source_node_id: a.id, target_node_id: b.id}]->(b)",
                 nodes=[{"id": id, "text": text, "embedding": common.embed(text)}
                        for id, text in zip(ids, TEXTS)])
            await self.read_and_delete(adapter, ids)
        self.run_with_adapter(steps)
