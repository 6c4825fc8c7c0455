#include "core/graph/text/postings.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/types/span.h"
#include "core/base/coding.h"

namespace graphdb::text {
namespace {

// Between the items of a list, so that a phrase does not match across two of them.
constexpr uint32_t kItemGap = 100;

// The value of a field, or its items if it is a list.
absl::Span<const graph::Value> ItemsOfField(const graph::PropertyMap& properties,
                                            const std::string& field) {
  const auto found = properties.find(field);
  if (found == properties.end()) return {};
  const graph::Value& value = found->second;
  return value.is_list() ? absl::MakeConstSpan(value.list()) : absl::MakeConstSpan(&value, 1);
}

void AppendTotalsOfField(size_t terms, Totals* totals) {
  totals->push_back(terms > 0 ? 1 : 0);
  totals->push_back(static_cast<int64_t>(terms));
}

// The terms of one field with their positions.
class FieldTerms {
 public:
  FieldTerms(Analyzer& analyzer, size_t field, absl::Span<const graph::Value> items) {
    uint64_t first = 0;
    for (const graph::Value& item : items) {
      if (!item.is_string()) continue;
      const uint32_t positions =
          analyzer.Analyze(item.string(), [&](const std::string& term, uint32_t position) {
            Add(static_cast<char>(field), term, first + position);
          });
      first += positions + kItemGap;
    }
  }

  size_t size() const { return all_.size(); }

  void GivePostings(TakePosting take) {
    std::sort(all_.begin(), all_.end(), [this](const Occurrence& a, const Occurrence& b) {
      if (a.head != b.head) return a.head < b.head;
      const int order = KeyOf(a).compare(KeyOf(b));
      return order != 0 ? order < 0 : a.position < b.position;
    });
    std::string occurrences;
    for (auto one = all_.begin(); one != all_.end();) {
      const Occurrence& first = *one;
      occurrences.clear();
      PutVarint64(&occurrences, all_.size());
      for (uint64_t last = 0; one != all_.end() && HaveOneTerm(first, *one); ++one) {
        PutVarint64(&occurrences, one->position - std::exchange(last, one->position));
      }
      take(KeyOf(first), occurrences);
    }
  }

 private:
  struct Occurrence {
    uint64_t head;  // the first bytes of the term, which decide most comparisons
    uint64_t position;
    size_t key_offset;
    size_t key_bytes;
  };

  void Add(char field, const std::string& term, uint64_t position) {
    std::array<char, sizeof(uint64_t)> head{};
    term.copy(head.data(), head.size());
    all_.push_back({LoadBig64(head.data()), position, keys_.size(), term.size() + 2});
    keys_.push_back(field);
    keys_.append(term).push_back('\0');
  }

  absl::string_view KeyOf(const Occurrence& one) const {
    return {keys_.data() + one.key_offset, one.key_bytes};
  }
  bool HaveOneTerm(const Occurrence& a, const Occurrence& b) const {
    return a.head == b.head && KeyOf(a) == KeyOf(b);
  }

  std::vector<Occurrence> all_;
  std::string keys_;  // their term keys
};

}  // namespace

Totals ForEachPosting(Analyzer& analyzer, const std::vector<std::string>& fields,
                      const graph::PropertyMap& properties, TakePosting take) {
  Totals totals;
  for (size_t field = 0; field < fields.size(); ++field) {
    FieldTerms terms(analyzer, field, ItemsOfField(properties, fields[field]));
    terms.GivePostings(take);
    AppendTotalsOfField(terms.size(), &totals);
  }
  return totals;
}

Document DocumentOf(Analyzer& analyzer, const std::vector<std::string>& fields,
                    const graph::PropertyMap& properties) {
  Document document;
  const auto add = [&document](absl::string_view key, absl::string_view occurrences) {
    document.occurrences.emplace_hint(document.occurrences.end(), key, occurrences);
  };
  document.totals = ForEachPosting(analyzer, fields, properties, add);
  return document;
}

Totals TotalsOf(Analyzer& analyzer, const std::vector<std::string>& fields,
                const graph::PropertyMap& properties) {
  Totals totals;
  for (const std::string& field : fields) {
    size_t terms = 0;
    for (const graph::Value& item : ItemsOfField(properties, field)) {
      if (item.is_string()) terms += analyzer.CountTerms(item.string());
    }
    AppendTotalsOfField(terms, &totals);
  }
  return totals;
}

void AddTotals(const Totals& more, int64_t factor, Totals* sum) {
  sum->resize(std::max(sum->size(), more.size()));
  for (size_t i = 0; i < more.size(); ++i) (*sum)[i] += factor * more[i];
}

void Postings::Add(const Posting& posting) {
  PutBytes(&packed, posting.key);
  PutFixed64(&packed, posting.id);
  PutBytes(&packed, posting.occurrences);
}

void Postings::Add(uint64_t id, const Document& document, const TermSelector& selector) {
  AddTotals(document.totals, 1, &totals);
  for (const auto& [key, occurrences] : document.occurrences) {
    if (selector.Wants(key)) Add({key, id, occurrences});
  }
}

absl::Status Postings::ForEach(absl::FunctionRef<void(const Posting&)> visit) const {
  for (ByteReader in(packed); !in.empty();) {
    Posting posting;
    if (!in.Bytes(&posting.key) || posting.key.size() < 2 || !in.Fixed64(&posting.id) ||
        !in.Bytes(&posting.occurrences)) {
      return absl::DataLossError("the postings of a full-text search are malformed");
    }
    visit(posting);
  }
  return absl::OkStatus();
}

}  // namespace graphdb::text
