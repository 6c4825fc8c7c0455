"""The quick start of neomodel, its batches, its vector search and its exceptions."""

import datetime
import io

import common
import neomodel
from common import MIDDLE, NEAREST, QUESTION, SIZE, TEXTS, value
from neo4j.exceptions import ConstraintError
from neomodel import IntegerProperty, Q, StringProperty, db
from neomodel.semantic_filters import VectorFilter

neomodel.get_config().database_url = common.URL.replace("://", "://neo4j:unused@")


class Stay(neomodel.StructuredRel):
    since = neomodel.DateProperty()


class Country(neomodel.StructuredNode):
    code = StringProperty(unique_index=True, required=True)
    inhabitants = neomodel.RelationshipFrom("Person", "LIVES_IN", model=Stay)


class Person(neomodel.StructuredNode):
    uid = neomodel.UniqueIdProperty()
    name = StringProperty(unique_index=True)
    age = IntegerProperty(index=True, default=0)
    country = neomodel.RelationshipTo(Country, "LIVES_IN", neomodel.ZeroOrOne, model=Stay)


class Passage(neomodel.StructuredNode):
    number = IntegerProperty(unique_index=True, required=True)
    text = StringProperty()
    embedding = neomodel.ArrayProperty(neomodel.FloatProperty(),
                                       vector_index=neomodel.VectorIndex(common.DIMENSIONS))


def names(people):
    return [person.name for person in people]


class NeomodelTest(common.LibraryTest):
    def setUp(self):
        super().setUp()
        db.install_all_labels(stdout=io.StringIO())
        self.emile = Person(name="Émile", age=30).save()
        self.jim = Person(name="Jim", age=3).save()

    def test_changes(self):
        self.jim.age = 4
        self.jim.save()
        self.assertEqual(Person.nodes.get(uid=self.jim.uid).age, 4)
        self.jim.delete()
        self.assertIsNone(Person.nodes.get_or_none(name="Jim"))
        with self.assertRaises(ArithmeticError), db.transaction:
            Person(name="Tim").save()
            raise ArithmeticError
        self.assertEqual(names(Person.nodes), ["Émile"])

    def test_filters(self):
        self.assertEqual(names(Person.nodes.filter(age__gt=3)), ["Émile"])
        self.assertEqual(names(Person.nodes.filter(Q(age=3) | Q(name__contains="mil"))
                               .order_by("-age")), ["Émile", "Jim"])
        for operator, text in (("iexact", "éMILE"), ("icontains", "éMi"), ("istartswith", "é"),
                               ("iendswith", "ILE"), ("regex", ".m.*")):
            with self.subTest(operator):
                self.assertEqual(names(Person.nodes.filter(**{f"name__{operator}": text})),
                                 ["Émile"])

    def test_relationships(self):
        germany, day = Country(code="DE").save(), datetime.date(2020, 2, 29)
        self.jim.country.connect(germany, {"since": day})
        self.assertEqual(self.jim.country.relationship(germany).since, day)
        self.assertEqual(names(germany.inhabitants.match(since__lte=day)), ["Jim"])
        self.assertEqual([each.code for each in self.jim.country], ["DE"])
        france = Country(code="FR").save()
        with self.assertRaises(neomodel.AttemptedCardinalityViolation):
            self.jim.country.connect(france)
        self.jim.country.reconnect(germany, france)
        self.assertEqual((len(germany.inhabitants), names(france.inhabitants)), (0, ["Jim"]))

    def test_batch_of_embeddings(self):
        created = Passage.create_or_update(*(
            {"number": i, "text": text, "embedding": common.embed(text)}
            for i, text in enumerate(TEXTS)))
        self.assertEqual([passage.text for passage in created], TEXTS)
        self.assertEqual(created[-1].embedding, common.embed(TEXTS[-1]))
        Passage.create_or_update({"number": MIDDLE, "text": "changed"})
        self.assertEqual(len(Passage.nodes), SIZE)
        found = Passage.nodes.filter(vector_filter=VectorFilter(
            topk=3, vector_attribute_name="embedding", candidate_vector=common.embed(QUESTION)))
        self.assertEqual([passage.number for passage, _ in found.all()], NEAREST)

    def test_duplicate(self):
        with self.assertRaises(neomodel.UniqueProperty):
            Person(name="Jim").save()

    def test_duplicate_in_a_transaction(self):
        # neomodel passes the error of a commit on unchanged.
        error = neomodel.UniqueProperty if common.STATEMENT_CHECKS else ConstraintError
        with self.assertRaises(error), db.transaction:
            Person(name="Tim").save()
            Person(name="Jim").save()
        self.assertEqual(value("MATCH (p:Person) RETURN count(p)"), 2)
