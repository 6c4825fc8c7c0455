"""Cartography creates the indexes of its models for AWS, and then loads and cleans up nodes.

The seconds until the indexes are online go to the file index-seconds.txt.
"""

import importlib
import inspect
import pkgutil
import time
from pathlib import Path

import common
from cartography.client.core.tx import ensure_indexes, load
from cartography.graph.job import GraphJob
from cartography.graph.querybuilder import build_create_index_queries
from cartography.models import aws
from cartography.models.aws.ec2.keypair import EC2KeyPairSchema
from cartography.models.core.nodes import CartographyNodeSchema
from common import SIZE, rows

INDEXES = 1196
KEYS = 20


def models():
    found = {}
    for module in pkgutil.walk_packages(aws.__path__, f"{aws.__name__}."):
        for name, model in inspect.getmembers(importlib.import_module(module.name),
                                              inspect.isclass):
            if issubclass(model, CartographyNodeSchema) and not inspect.isabstract(model):
                found[model.__module__, name] = model()
    return [model for _, model in sorted(found.items())]


class CartographyTest(common.LibraryTest):
    def test_indexes_and_a_sync(self):
        chosen, statements = [], set()
        for model in models():
            if len(statements) < SIZE:
                chosen.append(model)
                statements.update(build_create_index_queries(model))
        self.assertGreaterEqual(len(statements), min(SIZE, INDEXES))
        with common.driver.session() as session:
            began = time.monotonic()
            for model in chosen:
                ensure_indexes(session, model)
            session.run("CALL db.awaitIndexes(3600)").consume()
            Path("index-seconds.txt").write_text(f"{len(statements)} {time.monotonic() - began}")
            self.assertEqual(rows("SHOW INDEXES YIELD type, state WHERE type = 'RANGE' "
                                  "RETURN state, count(*)"), [["ONLINE", len(statements)]])
            rows("CREATE (:AWSAccount {id: 'account'})")
            for tag, keys in ((1, range(KEYS)), (2, range(0, KEYS, 2))):
                load(session, EC2KeyPairSchema(), [{"KeyPairArn": f"key{i}"} for i in keys],
                     lastupdated=tag, Region="north", AWS_ID="account")
                GraphJob.from_node_schema(
                    EC2KeyPairSchema(), {"UPDATE_TAG": tag, "AWS_ID": "account"}).run(session)
                self.assertCountEqual(rows("MATCH (:AWSAccount)-[:RESOURCE]->(k) RETURN k.arn"),
                                      [[f"key{i}"] for i in keys])
