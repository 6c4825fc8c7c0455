"""A full-text index for each analyzer, and the searches that its stored entries must answer.

The program that wrote an index analyzed the texts, and the one under test analyzes the queries.
A whole text matches as a phrase only if both produce the same terms at the same positions.
Stored data depends on the texts.
"""

import json

from prod.testing.compat import features
from prod.testing.launcher.nodes import Cluster, expect_equal

# For each analyzer, a text and a query that matches it. With a stemmer, that is another form of
# one of the words.
SAMPLES = {
    "arabic": ("الكتاب على الطاولة", "كتاب"),
    "armenian": ("մեծ քաղաքները", "քաղաքների"),
    "basque": ("Iruñeko mendiak", "mendi"),
    "catalan": ("l'estació té finestres", "finestra"),
    "cjk": ("大阪城公園の桜", "公園"),
    "danish": ("bådene på søen", "båden"),
    "dutch": ("één van de boeken", "boek"),
    "english": ("the café's sailing boats", "sailed"),
    "finnish": ("pienessä kylässä", "kylästä"),
    "french": ("l’école des chevaux", "écoles"),
    "german": ("die größten Häuser", "Haus"),
    "greek": ("οι μεγάλοι δρόμοι", "δρόμος"),
    "hindi": ("पुरानी किताबें", "किताबों"),
    "hungarian": ("régi házakban", "házak"),
    "indonesian": ("makanan di kafé", "makan"),
    "irish": ("ar an mbád mór", "bád"),
    "italian": ("la città dell'isola", "isole"),
    "keyword": ("Zürich Süd", '"Zürich Süd" -Zürich'),
    "lithuanian": ("dideli miestai prie ežero", "miestas"),
    "nepali": ("ठूला घरहरू", "घरमा"),
    "norwegian": ("båtene på sjøen", "båten"),
    "portuguese": ("os barcos estão lá", "barco"),
    "romanian": ("podurile și orașele", "orașul"),
    "russian": ("старые мосты и ёлки", "мостами"),
    "serbian": ("велике књиге", "knjiga"),
    "simple": ("Über7Brücken", "brücken"),
    "spanish": ("las montañas más altas", "montaña"),
    "standard": ("the Élan", "élan -the -elan"),
    "standard-folding": ("Crème in Łódź", "+creme +lodz"),
    "standard-no-stop-words": ("such Élan", "such -elan"),
    "stop": ("the Über7Brücken", "über -the"),
    "swedish": ("båtarna på sjön", "båtar"),
    "tamil": ("பெரிய வீடுகள்", "வீடு"),
    "thai": ("แมวกินปลา", "ปลา"),
    "turkish": ("büyük köprüler", "köprüde"),
    "unicode_whitespace": ("Größe,\u2003Maß", "Größe, -maß"),
    "whitespace": ("Größe, Maß", "Maß -Größe"),
}
# Analyzer version 2 has further analyzers.
SAMPLES_2 = {
    **SAMPLES,
    "brazilian": ("os meninos estão lá", "menino"),
    "bulgarian": ("старите градове", "градовете"),
    "classic": ("the Élan of I.B.M.", "ibm -the"),
    "czech": ("staré hrady", "hradech"),
    "email": ("write to ann@example.org", "ann@example.org -ann"),
    "galician": ("as cidades vellas", "vella"),
    "latvian": ("lielie kalni", "kalns"),
    "persian": ("كتاب بزرگ", "کتاب"),
    "sorani": ("پیاوەکان", "پیاو"),
    "url": ("see www.example.org", "www.example.org -www"),
    "url_or_email": ("ask bob@example.org", "bob@example.org -bob"),
}
Samples = dict[str, tuple[str, str]]
# Every index also has this text, on which versions of ICU and Snowball are likely to disagree.
# The last line has letters that were added after Unicode 15.0, and so are none for ICU 72.
_MIXED = ("first İSTANBUL ΟΔΟΣ Straße ǅ ﬁn Ｗｉｄｅ e\u0301 soft\u00adhyphen k:a it’s 3,5 x_y"
          " a@example.org generously universities Lehrerinnen 北京 ひらがな カーテン 한국어 שלום"
          " ภาษาไทยง่าย ພາສາລາວ ភាសាខ្មែរ မြန်မာစာ 👩\u200d🔬"
          " x\ua7cby \u1c89 \U00010d50\U00010d51 \U0002ebf0 last")


def _quoted(text: str) -> str:
    return json.dumps(text, ensure_ascii=False)


def create(cluster: Cluster, samples: Samples) -> None:
    nodes = [f"(:`{name}` {{body: {_quoted(text)}}})" for name, (text, _) in samples.items()]
    features.execute(cluster, [
        f"CREATE (:Mixed {{body: {_quoted(_MIXED)}}}), {', '.join(nodes)}",
        *(f"CREATE FULLTEXT INDEX `{name}` FOR (t:`{name}`|Mixed) ON EACH [t.body]"
          f" OPTIONS {{indexConfig: {{`fulltext.analyzer`: '{name}'}}}}" for name in samples)])


def check(cluster: Cluster, samples: Samples) -> None:
    searches = {
        f"CALL db.index.fulltext.queryNodes('{name}', {_quoted(query)}) YIELD node"
        " RETURN node.body": match
        for name, (text, words) in samples.items()
        for query, match in ((words, text), (f'"{text}"', text), (f'"{_MIXED}"', _MIXED))}
    for search, rows in features.query_all(cluster, list(searches)).items():
        expect_equal(search, rows, [[searches[search]]])
