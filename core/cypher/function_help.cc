#include "core/cypher/function_help.h"

#include <algorithm>

#include "absl/strings/match.h"

namespace graphdb::cypher {
namespace {

struct HelpText {
  absl::string_view name;  // one that begins with a dot stands for all names that end with it
  absl::string_view category;
  absl::string_view arguments;
  absl::string_view description;
};

constexpr HelpText kHelpTexts[] = {
    {"avg", "Aggregating", "input", "The mean of numbers or durations."},
    {"collect", "Aggregating", "input", "A list of the values that are not null."},
    {"count", "Aggregating", "input", "The number of values that are not null, or of rows."},
    {"max", "Aggregating", "input", "The greatest value."},
    {"min", "Aggregating", "input", "The least value."},
    {"percentileCont", "Aggregating", "input percentile",
     "A percentile, interpolated between two values."},
    {"percentileDisc", "Aggregating", "input percentile",
     "The value that is nearest to a percentile."},
    {"stDev", "Aggregating", "input", "The standard deviation of a sample."},
    {"stDevP", "Aggregating", "input", "The standard deviation of a population."},
    {"sum", "Aggregating", "input", "The sum of numbers or durations."},
    {"keys", "List", "input", "The keys of a map, node or relationship."},
    {"labels", "List", "input", "The labels of a node."},
    {"nodes", "List", "input", "The nodes of a path."},
    {"range", "List", "start end step", "The integers from start to end, inclusive."},
    {"relationships", "List", "input", "The relationships of a path."},
    {"rels", "List", "input", "The relationships of a path."},
    {"reverse", "List", "input", "A list or string in reverse order."},
    {"tail", "List", "input", "A list without its first item."},
    {"toBooleanList", "List", "input", "Converts each item to a boolean or null."},
    {"toFloatList", "List", "input", "Converts each item to a float or null."},
    {"toIntegerList", "List", "input", "Converts each item to an integer or null."},
    {"toStringList", "List", "input", "Converts each item to a string or null."},
    {"e", "Logarithmic", "", "The base of the natural logarithm."},
    {"exp", "Logarithmic", "input", "The number e raised to a power."},
    {"log", "Logarithmic", "input", "The natural logarithm."},
    {"log10", "Logarithmic", "input", "The logarithm to the base 10."},
    {"sqrt", "Logarithmic", "input", "The square root."},
    {"abs", "Numeric", "input", "The absolute value."},
    {"ceil", "Numeric", "input", "Rounds up to a whole number."},
    {"floor", "Numeric", "input", "Rounds down to a whole number."},
    {"isNaN", "Numeric", "input", "Whether a number is NaN."},
    {"rand", "Numeric", "", "A random float that is at least 0 and less than 1."},
    {"round", "Numeric", "value precision mode", "Rounds to a number of decimal places."},
    {"sign", "Numeric", "input", "The sign of a number: -1, 0 or 1."},
    {"exists", "Predicate", "input", "Whether a pattern matches, or a value is not null."},
    {"isEmpty", "Predicate", "input", "Whether a list, map or string is empty."},
    {"char_length", "Scalar", "input", "The number of characters of a string."},
    {"character_length", "Scalar", "input", "The number of characters of a string."},
    {"coalesce", "Scalar", "input", "The first of its arguments that is not null."},
    {"elementId", "Scalar", "input", "The id of a node or relationship, as a string."},
    {"endNode", "Scalar", "input", "The node at which a relationship ends."},
    {"head", "Scalar", "list", "The first item of a list."},
    {"id", "Scalar", "input", "The id of a node or relationship."},
    {"last", "Scalar", "list", "The last item of a list."},
    {"length", "Scalar", "input", "The number of relationships of a path."},
    {"nullIf", "Scalar", "v1 v2", "Null if both values are equal, and otherwise the first."},
    {"properties", "Scalar", "input", "The properties of a node or relationship, as a map."},
    {"randomUUID", "Scalar", "", "A random UUID."},
    {"size", "Scalar", "input", "The number of items of a list, or of characters of a string."},
    {"startNode", "Scalar", "input", "The node at which a relationship starts."},
    {"timestamp", "Scalar", "", "The milliseconds from 1970 to the start of the statement."},
    {"toBoolean", "Scalar", "input", "Converts a value to a boolean."},
    {"toBooleanOrNull", "Scalar", "input", "Converts a value to a boolean or null."},
    {"toFloat", "Scalar", "input", "Converts a value to a float."},
    {"toFloatOrNull", "Scalar", "input", "Converts a value to a float or null."},
    {"toInteger", "Scalar", "input", "Converts a value to an integer."},
    {"toIntegerOrNull", "Scalar", "input", "Converts a value to an integer or null."},
    {"type", "Scalar", "input", "The type of a relationship."},
    {"distance", "Spatial", "from to", "The distance between two points."},
    {"point", "Spatial", "input", "A point from its coordinates."},
    {"point.distance", "Spatial", "from to", "The distance between two points."},
    {"point.withinBBox", "Spatial", "point lowerLeft upperRight", "Whether a point lies in a box."},
    {"btrim", "String", "input characters", "Removes white space or characters from both ends."},
    {"left", "String", "original length", "The first characters of a string."},
    {"lower", "String", "input", "A string in lower case."},
    {"ltrim", "String", "input characters", "Removes white space or characters from the start."},
    {"normalize", "String", "input normalForm", "A string in a Unicode normal form."},
    {"replace", "String", "original search replace", "Replaces each occurrence of a string."},
    {"right", "String", "original length", "The last characters of a string."},
    {"rtrim", "String", "input characters", "Removes white space or characters from the end."},
    {"split", "String", "original delimiter", "The parts of a string between its delimiters."},
    {"substring", "String", "original start length", "A part of a string."},
    {"toLower", "String", "input", "A string in lower case."},
    {"toString", "String", "input", "Converts a value to a string."},
    {"toStringOrNull", "String", "input", "Converts a value to a string or null."},
    {"toUpper", "String", "input", "A string in upper case."},
    {"trim", "String", "input", "Removes white space from both ends."},
    {"upper", "String", "input", "A string in upper case."},
    {"date", "Temporal", "input", "A date."},
    {"datetime", "Temporal", "input", "A date and time with a time zone."},
    {"datetime.fromepoch", "Temporal", "seconds nanoseconds", "The instant at a time since 1970."},
    {"datetime.fromepochmillis", "Temporal", "milliseconds", "The instant at a time since 1970."},
    {"duration", "Temporal", "input", "A duration."},
    {"duration.between", "Temporal", "from to", "The duration between two instants."},
    {"duration.inDays", "Temporal", "from to", "The whole days between two instants."},
    {"duration.inMonths", "Temporal", "from to", "The whole months between two instants."},
    {"duration.inSeconds", "Temporal", "from to", "The seconds between two instants."},
    {"localdatetime", "Temporal", "input", "A date and time without a time zone."},
    {"localtime", "Temporal", "input", "A time of day without a time zone."},
    {"time", "Temporal", "input", "A time of day with an offset from UTC."},
    {".realtime", "Temporal", "timezone", "The time at which the statement began."},
    {".statement", "Temporal", "timezone", "The time at which the statement began."},
    {".transaction", "Temporal", "timezone", "The time at which the statement began."},
    {".truncate", "Temporal", "unit input fields", "Truncates a temporal value to a unit."},
    {"acos", "Trigonometric", "input", "The arccosine, in radians."},
    {"asin", "Trigonometric", "input", "The arcsine, in radians."},
    {"atan", "Trigonometric", "input", "The arctangent, in radians."},
    {"atan2", "Trigonometric", "y x", "The angle of a point, in radians."},
    {"cos", "Trigonometric", "input", "The cosine of an angle in radians."},
    {"cot", "Trigonometric", "input", "The cotangent of an angle in radians."},
    {"degrees", "Trigonometric", "input", "Converts radians to degrees."},
    {"haversin", "Trigonometric", "input", "Half the versine of an angle in radians."},
    {"pi", "Trigonometric", "", "The number pi."},
    {"radians", "Trigonometric", "input", "Converts degrees to radians."},
    {"sin", "Trigonometric", "input", "The sine of an angle in radians."},
    {"tan", "Trigonometric", "input", "The tangent of an angle in radians."},
};

// These have a syntax or a rule of their own, and so no row in the table of functions.
struct SpecialForm {
  HelpText text;
  int arguments;
  KindMask result;
};

constexpr SpecialForm kSpecialForms[] = {
    {{"all", "Predicate", "variable list", "Whether a predicate holds for all items."},
     2,
     kBooleanBit},
    {{"any", "Predicate", "variable list", "Whether a predicate holds for some item."},
     2,
     kBooleanBit},
    {{"none", "Predicate", "variable list", "Whether a predicate holds for no item."},
     2,
     kBooleanBit},
    {{"single", "Predicate", "variable list", "Whether a predicate holds for exactly one item."},
     2,
     kBooleanBit},
    {{"reduce", "List", "accumulator variable", "Folds a list into one value."}, 2, kAnyBits},
    {{"linenumber", "Scalar", "", "The number of the line that LOAD CSV has read."},
     0,
     kIntegerBit},
};

FunctionHelp HelpOf(const FunctionSpec& spec) {
  FunctionHelp help{std::string(spec.name), {}, {}, {}, spec};
  for (const HelpText& text : kHelpTexts) {
    const bool named = absl::EqualsIgnoreCase(text.name, spec.name);
    if (!named && !(text.name[0] == '.' && absl::EndsWith(spec.name, text.name))) continue;
    return {named ? std::string(text.name) : help.name, text.category, text.arguments,
            text.description, spec};
  }
  return help;
}

}  // namespace

std::vector<FunctionHelp> AllFunctions() {
  std::vector<FunctionHelp> all;
  for (int i = 0; i < FunctionCount(); ++i) {
    if (!FunctionAt(i).internal) all.push_back(HelpOf(FunctionAt(i)));
  }
  for (const auto& [text, arguments, result] : kSpecialForms) {
    const FunctionSpec spec{
        .name = text.name, .args_min = arguments, .args_max = arguments, .result = TypeOf(result)};
    all.push_back({std::string(text.name), text.category, text.arguments, text.description, spec});
  }
  std::sort(all.begin(), all.end(),
            [](const FunctionHelp& a, const FunctionHelp& b) { return a.name < b.name; });
  return all;
}

}  // namespace graphdb::cypher
