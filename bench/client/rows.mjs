// Generated rows. Each depends only on its number and on the number of persons in the graph, so
// every server gets the same ones.
import { times } from './common.mjs';

export const DIMENSIONS = 384;
const CITIES = 500;
const KNOWS_PER_PERSON = 5;
const COMMUNITY = 1000;  // Most relationships end within that many ids of their start.
const WORDS = 50_000;
const TOPICS = 100;
const SUBTOPICS = 2000;
// Lucene rounds the length of a field, but not these lengths, so both systems give equal scores.
const DOCUMENT_WORDS = [40, 44, 48, 52, 56, 64, 72, 80, 88, 96, 104, 112, 120, 128, 136, 144, 152];

// Returns a function that draws numbers between 0 and 1.
export function uniform(seed) {
  let state = Math.imul(seed + 1, 0x9e3779b1);
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let bits = Math.imul(state ^ (state >>> 16), 0x21f0aaad);
    bits = Math.imul(bits ^ (bits >>> 15), 0x735a2d97);
    return (((bits ^ (bits >>> 15)) >>> 0) + 0.5) / 2 ** 32;
  };
}

export function normal(seed) {
  const next = uniform(seed);
  return times(DIMENSIONS, () => Math.sqrt(-2 * Math.log(next())) * Math.cos(2 * Math.PI * next()));
}

const below = (limit, next) => Math.floor(limit * next());

function remembered(make) {
  const known = new Map();
  return key => known.get(key) ?? known.set(key, make(key)).get(key);
}

// Distinct pairs of different persons, each as one number. Both ends are skewed.
const pairsAmong = remembered(persons => {
  const next = uniform(persons);
  const skewed = () => Math.floor(persons * next() ** 1.7) * 1_000_003 % persons;
  const pairs = new Set();
  while (pairs.size < KNOWS_PER_PERSON * persons) {
    const src = skewed();
    const dst = next() < 0.6 ? (src + below(COMMUNITY, next)) % persons : skewed();
    if (src !== dst) pairs.add(src * persons + dst);
  }
  return Float64Array.from(pairs);
});

// The frequency of a word is inversely proportional to its number.
const words = (count, next) => times(count, () => `w${Math.floor(WORDS ** next())}x`).join(' ');

// A vector is the sum of a topic, one of its subtopics, and noise.
const center = remembered(number => normal(-2 - number));
function vector(n, seed) {
  const [topic, subtopic] = [center(n % TOPICS), center(TOPICS + n % SUBTOPICS)];
  return normal(seed).map((noise, i) => topic[i] + 0.7 * (subtopic[i] + noise));
}

const QUERY_SEED = 2 ** 30;  // Queries do not share their seeds with the data.

export const ROWS = {
  serial: n => ({ n }),
  person(id) {
    const next = uniform(id);
    return {
      id, name: `Person ${below(1e6, next)}`, email: `user${id}@example.com`,
      age: 18 + below(70, next), city: `City ${below(CITIES, next)}`,
      joined: 1_262_304_000 + below(1e8, next),
    };
  },
  knows(n, persons) {
    const pair = pairsAmong(persons)[n];
    return { src: Math.floor(pair / persons), dst: pair % persons, since: 1990 + n % 35 };
  },
  // Consecutive visits have different ids, so concurrent clients do not write the same person.
  visit: (n, persons) =>
    ({ n, id: n % persons * 999_983 % persons, other: below(persons, uniform(QUERY_SEED + n)) }),
  document(id) {
    const next = uniform(id);
    return { id, text: words(DOCUMENT_WORDS[below(DOCUMENT_WORDS.length, next)], next) };
  },
  keywords(n) {
    const next = uniform(QUERY_SEED + n);
    return { query: times(2, () => `w${Math.floor(50 * 100 ** next())}x`).join(' ') };
  },
  question: n => ({ query: words(8, uniform(QUERY_SEED + n)) }),
  embedding: id => ({ id, embedding: vector(id, id) }),
  nearby: n => ({ query: vector(n, QUERY_SEED + n) }),
};
