// Reads small CSV files in many spellings, and compares the resulting operations or the error.
#include "prod/cli/csv_import/file_set.h"

#include <cstdlib>
#include <fstream>

#include "absl/strings/str_join.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "prod/cli/csv_import/ledger_client.h"
#include "prod/cli/format_value.h"
#include "prod/testing/fresh_folder.h"

namespace graphdb::cli::csv {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

std::string MapText(const v1::MapValue& map) {
  v1::Value value;
  *value.mutable_map_value() = map;
  return ValueText(value);
}

std::string OpText(const v1::ElementOp& op) {
  if (op.has_create_node()) {
    const v1::CreateNode& node = op.create_node();
    return absl::StrCat(node.id(), ":", absl::StrJoin(node.labels(), ":"),
                        MapText(node.properties()));
  }
  const v1::CreateEdge& edge = op.create_edge();
  return absl::StrCat(edge.start().id(), "-", edge.type(), "-", edge.end().id(),
                      MapText(edge.properties()));
}

class FileSetTest : public ::testing::Test {
 protected:
  FileSetTest() { setenv("TMPDIR", folder_.c_str(), 1); }

  std::string Write(const std::string& name, const std::string& text) {
    std::ofstream(folder_ + name) << text;
    return folder_ + name;
  }

  // The operations, with nodes numbered from 1, or the error. They must not depend on whether the
  // ids fit into memory.
  std::string ReadSources(const std::vector<Source>& sources) {
    if (between_passes_) return ReadWith(sources, options_);
    FileOptions spilling = options_;
    spilling.ids_in_memory_max = 1;
    const std::string spilled = ReadWith(sources, spilling);
    std::string read = ReadWith(sources, options_);
    EXPECT_EQ(spilled, read);
    return read;
  }

  std::string ReadWith(const std::vector<Source>& sources, const FileOptions& options) {
    FileSet files(sources, options);
    terminal::Progress progress("", "", nullptr, {});
    const absl::StatusOr<Summary> summary = files.Check(&progress);
    if (!summary.ok()) return std::string(summary.status().message());
    summary_ = *summary;
    if (between_passes_) between_passes_();
    std::vector<std::string> ops;
    sizes_.clear();
    const absl::Status status = files.Convert(
        1, [](uint64_t) { return true; },
        [&](const Batch& batch) {
          sizes_.push_back(batch.lines.size());
          for (const v1::ElementOp& op : batch.request.ops()) ops.push_back(OpText(op));
          return absl::OkStatus();
        });
    return status.ok() ? absl::StrJoin(ops, " ") : std::string(status.message());
  }

  std::string Read(const std::string& nodes, const std::string& relationships = "") {
    std::vector<Source> sources = {{Kind::kNodes, {}, {Write("n.csv", nodes)}}};
    if (!relationships.empty()) {
      sources.push_back({Kind::kRelationships, {"R"}, {Write("r.csv", relationships)}});
    }
    return ReadSources(sources);
  }

  const std::string folder_ = prod::FreshFolder() + "/";
  FileOptions options_;
  std::function<void()> between_passes_;
  Summary summary_;
  std::vector<size_t> sizes_;
};

std::string Utf16(const std::string& latin1, bool little_endian) {
  std::string text;
  for (const char c : latin1) text += little_endian ? std::string{c, 0} : std::string{0, c};
  return text;
}

TEST_F(FileSetTest, ReadsNeo4jHeaders) {
  EXPECT_EQ(Read("id:ID,:LABEL,n:int,x:Double,b:boolean,l:long[],s,t:IGNORE,d:date\n"
                 "a,A;B,-3,1e3,TRUE,1;2,\"\",junk,2020-01-01\nb,,,,,,,,\n",
                 ":START_ID,:TYPE,:END_ID,w:float\na,T,b,0.5\nb,,a,\n"),
            "1:A:B{b: true, d: date('2020-01-01'), id: 'a', l: [1, 2], n: -3, s: '', x: 1000.0} "
            "2:{id: 'b'} 1-T-2{w: 0.5} 2-R-1{}");
}

TEST_F(FileSetTest, IdSpacesAreSeparate) {
  const auto source = [this](Kind kind, const char* name, const char* text) {
    return Source::Parse(kind, absl::StrCat(name, "=", Write(name, text))).value();
  };
  EXPECT_EQ(ReadSources({source(Kind::kNodes, "A:B", ":ID(A)\n7\n"),
                         source(Kind::kNodes, "C", "\"k:ID(C){id-type:long,label:C}\"\n07\n"),
                         source(Kind::kRelationships, "T", ":START_ID(C)|:END_ID(A)\n7|7\n")}),
            "1:A:B{} 2:C{k: 7} 2-T-1{}");
}

TEST_F(FileSetTest, OptionsOfAColumnAreDefaultsForItsValues) {
  EXPECT_EQ(Read("t:time{timezone:+02:00},d:datetime{timezone: '-01:30'}[]\n"
                 "10:00,2024-01-01T10:00\n10:00+05:00,\n"),
            Read("t:time,d:datetime[]\n10:00+02:00,2024-01-01T10:00-01:30\n10:00+05:00,\n"));
  EXPECT_EQ(Read("p:point{crs:WGS-84}|q:point{srid:4326}\n{x:1,y:2}|{x:3,y:4}\n"
                 "{x:1,y:2,crs:cartesian}|{x:3,y:4,srid:7203}\n"),
            Read("p:point|q:point\n{longitude:1,latitude:2}|{longitude:3,latitude:4}\n"
                 "{x:1,y:2}|{x:3,y:4}\n"));
}

TEST_F(FileSetTest, SeveralColumnsFormOneId) {
  const std::string nodes = "a:ID,b:ID{id-type:long}\nx,12\nx1,2\ny,3\n";
  const std::string created = "1:{a: 'x', b: 12} 2:{a: 'x1', b: 2} 3:{a: 'y', b: 3} ";
  EXPECT_EQ(Read(nodes, ":START_ID,:START_ID,:END_ID,:END_ID\nx1,2,x,12\n"), created + "2-R-1{}");
  EXPECT_EQ(Read(nodes, ":START_ID,:END_ID\ny3,y3\n"), created + "3-R-3{}");
  EXPECT_THAT(Read(nodes, ":START_ID,:END_ID\ny3,x12\n"), HasSubstr("the ids of several nodes"));
}

TEST_F(FileSetTest, ReadsTheExportOfApoc) {
  const std::string text = R"("_id","_labels","born","name","tags","_start","_end","_type","name"
,,,,,"7","8","KNOWS","1.5"
"7",":A:B","1964","Ann","[""x;y"",""z""]",,,,
"8","","","Bob","[]",,,,
)";
  const std::string graph =
      "1:A:B{born: 1964, name: 'Ann', tags: ['x;y', 'z']} 2:{name: 'Bob', tags: []} "
      "1-KNOWS-2{name: 1.5}";
  EXPECT_EQ(Read(text), graph);
  EXPECT_EQ(ReadSources({{Kind::kNodes, {}, {folder_ + "n.csv"}},
                         {Kind::kRelationships, {}, {folder_ + "./n.csv"}}}),
            graph);
  EXPECT_THAT(Read(text, text), HasSubstr("r.csv: line 3: the row is a node"));
  EXPECT_EQ(Read("_id,_labels\n0,:A\n", "_start,_end,_type\n0,0,T\n"), "1:A{} 1-T-1{}");
  EXPECT_EQ(Read("_id,_labels,a,b\n0,,[[1]],[99999999999999999999]\n"),
            "1:{a: '[[1]]', b: '[99999999999999999999]'}");
  EXPECT_EQ(Read("_id,_type\n0,x\n"), "1:{_id: 0, _type: 'x'}");
}

TEST_F(FileSetTest, ReadsTheExportOfApocWithTypes) {
  EXPECT_EQ(Read("_id:id,_labels:label,age:int,dc:title,l:long,ok,_start:id,_end:id,_type:label,"
                 "w:float\n0,:A,42,7,\"[1,2]\",true,,,,\n,,,,,,0,0,T,1\n"),
            "1:A{age: 42, `dc:title`: '7', l: [1, 2], ok: true} 1-T-1{w: 1.0}");
}

TEST_F(FileSetTest, RowsOfDataAreNotTakenForTitles) {
  EXPECT_EQ(Read("fruit\napple\nuser:id\n"), "1:{fruit: 'apple'} 2:{fruit: 'user:id'}");
  EXPECT_EQ(Read("# of items,note\n3,lost id badge\n"),
            "1:{`# of items`: 3, note: 'lost id badge'}");
  EXPECT_EQ(Read("# by me, today\nid,n\n1,2\n"), "1:{id: 1, n: 2}");
}

TEST_F(FileSetTest, TheRowsDecideBetweenSeparators) {
  EXPECT_EQ(Read("name,tags;a;b\nAnn,x\n"), "1:{name: 'Ann', `tags;a;b`: 'x'}");
  EXPECT_EQ(Read("n;price,net\n1;2\n"), "1:{n: 1, `price,net`: 2}");
  EXPECT_THAT(summary_.notes[0], HasSubstr("the separator is taken to be ';'"));
  EXPECT_EQ(ReadSources({{Kind::kNodes, {}, {Write("h", "s"), Write("a", "x;\n")}}}),
            "1:{s: 'x;'}");
}

TEST_F(FileSetTest, WhatIsLeftOutHasANote) {
  EXPECT_EQ(Read(":ID, s\n1, a\n,\n\"\",\"\"\n\xef\xbb\xbf:ID, s\n"), "1:{s: 'a'}");
  EXPECT_THAT(summary_.notes, ElementsAre(HasSubstr("spaces around unquoted values are removed"),
                                          HasSubstr("skipped 2 blank rows, the first on line 3"),
                                          HasSubstr("skipped 1 repeated header on line 5")));
}

TEST_F(FileSetTest, AColumnWithoutANameIsSkippedWithANote) {
  EXPECT_EQ(Read(",id,name\n0,1,Ann\n1,2,Bob\n", ",src,dst\n0,2,1\n"),
            "1:{id: 1, name: 'Ann'} 2:{id: 2, name: 'Bob'} 2-R-1{}");
  EXPECT_THAT(summary_.notes[0], HasSubstr("n.csv: skipped column 1, which has no name"));
  EXPECT_EQ(Read(":ID,\"\",s,t,\n1,x,a,,y\n2,,b,\n"), "1:{s: 'a'} 2:{s: 'b'}");
  EXPECT_THAT(summary_.notes, ElementsAre(HasSubstr("column 2"), HasSubstr("column 5")));
}

TEST_F(FileSetTest, AnIntegerMayHaveZerosAfterItsPoint) {
  const auto link = [this](const std::string& ids, const std::string& ends) {
    const std::string read = Read(":ID\n" + ids, "src,dst\n" + ends);
    return read.substr(read.find("2:{} ") == std::string::npos ? 0 : read.rfind(' ') + 1);
  };
  EXPECT_EQ(link("1\n2\n", "2,1.0\n"), "2-R-1{}");
  EXPECT_THAT(summary_.notes, ElementsAre(HasSubstr("matched 1 id in relationships by value")));
  EXPECT_EQ(link("-1.0\n2.0\n", "2.00,-1\n"), "2-R-1{}");
  EXPECT_EQ(link("1\n1.0\n", "1.0,1\n"), "2-R-1{}");
  EXPECT_THAT(summary_.notes, ElementsAre());
  EXPECT_THAT(link("1\n1.0\n", "1,1.00\n"), HasSubstr("'1.00', which fits the ids of several"));
  for (const char* end : {"1.5", "1.000", "01.0", "3.0"}) {
    EXPECT_THAT(link("1\n2\n", absl::StrCat("1,", end)), HasSubstr("but no node")) << end;
  }
  EXPECT_EQ(Read("a:ID,b:ID\nx,1\n", ":START_ID,:START_ID,:END_ID\nx,1.0,x1\n"),
            "1:{a: 'x', b: '1'} 1-R-1{}");
  EXPECT_EQ(Read("a:int;b:int;c:long\n1.0;-2,00;9007199254740993.00\n"),
            "1:{a: 1, b: -2, c: 9007199254740993}");
}

TEST_F(FileSetTest, ADeclaredNumberMayHaveAnyUnambiguousSpelling) {
  EXPECT_EQ(
      Read("a:int;b:int;c:int;d:int;e:float\n1.0E7;-2.001E+03;\u22125;1 234 567;1\u00a0234,5\n"),
      "1:{a: 10000000, b: -2001, c: -5, d: 1234567, e: 1234.5}");
  EXPECT_EQ(Read(":ID\n1\n20\n", "src,dst\n2E+01,1E+00\n"), "1:{} 2:{} 2-R-1{}");
  for (const char* text : {"1.25E1", "1E-1", "1E11", "1E", "12 34", "1 2 345", "- 123"}) {
    EXPECT_THAT(Read(absl::StrCat("n:int\n", text)), HasSubstr("expected an integer")) << text;
  }
  EXPECT_THAT(Read("n:float\nn/a\n"), HasSubstr("pass --null 'n/a'"));
}

TEST_F(FileSetTest, ABackslashEscapesOnlyIfTheFileNeedsIt) {
  EXPECT_EQ(Read(":ID,s\n1,\"a \\\"b\\\", c\"\n"), R"(1:{s: 'a "b", c'})");
  EXPECT_EQ(Read(":ID,s\n1,\"C:\\\"\n"), R"(1:{s: 'C:\\'})");
}

TEST_F(FileSetTest, ARowOfTotalsIsImportedWithANote) {
  EXPECT_EQ(Read("k:ID,n:int\na,1\nTotal,1\n"), "1:{k: 'a', n: 1} 2:{k: 'Total', n: 1}");
  EXPECT_THAT(summary_.notes, ElementsAre(HasSubstr("the last row begins with 'Total'")));
}

TEST_F(FileSetTest, ARowOfUnitsIsImportedWithANote) {
  EXPECT_EQ(Read("k:ID,w\n-,kg\na,1\n"), "1:{k: '-', w: 'kg'} 2:{k: 'a', w: '1'}");
  EXPECT_THAT(summary_.notes, ElementsAre(HasSubstr("the first row has text or units")));
}

TEST_F(FileSetTest, ReadsGremlinHeaders) {
  options_.id_type = Type::kInteger;
  EXPECT_EQ(Read("~id,~label,s:String(single)\n5,a;b,x\n", "~id,~from,~to,~label\n9,5,5,t\n"),
            "1:a:b{id: 5, s: 'x'} 1-t-1{id: 9}");
  EXPECT_EQ(Read("~id,id\n5,6\n"), "1:{id: 6, `~id`: 5}");
}

TEST_F(FileSetTest, InfersTypesOnlyUnderPlainHeadersAndWithoutLosingDigits) {
  EXPECT_EQ(
      Read("id,zip,x,big,ok\n1,10,1,9007199254740993,true\n2,01,2.5,0.5,\n", "src,dst,w\n2,1,3\n"),
      "1:{big: '9007199254740993', id: 1, ok: true, x: 1.0, zip: '10'} "
      "2:{big: '0.5', id: 2, x: 2.5, zip: '01'} 2-R-1{w: 3}");
  EXPECT_THAT(summary_.notes[0], HasSubstr("id: integer, zip: string (because of '01'), x: float"));
  EXPECT_EQ(Read(":ID,n\n1,2\n"), "1:{n: '2'}");
  EXPECT_EQ(Read("Title\nid;x;y;z\n1;1.5E+01;1,5;1e5\n"), "1:{id: 1, x: 15.0, y: '1,5', z: '1e5'}");
  EXPECT_THAT(summary_.notes[1], HasSubstr("(because of '1,5'; see --decimal-comma)"));
  options_.cells.null_text = "NA";
  EXPECT_EQ(Read("n\n1\nNA\n"), "1:{n: 1} 2:{}");
}

// Release 775458e gives this id to the first node of these files.
TEST_F(FileSetTest, FindsTheLedgerOfAnImportThatAReleaseBegan) {
  ReadSources({{Kind::kNodes, {}, {Write("n.csv", "id:ID,age:int,:LABEL\na,1,P\nb,2,P\n")}},
               {Kind::kRelationships, {}, {Write("r.csv", ":START_ID,:END_ID,:TYPE\na,b,R\n")}}});
  EXPECT_EQ(Ledger(summary_.fingerprint, 2, "", {}).first_id(), 71247947330609U);
}

TEST_F(FileSetTest, SpellingsOfOneTableHaveOneFingerprint) {
  const std::string expected = "1:{n: 1, s: 'é'} 2:{n: 2, s: 'x'}";
  const std::string latin1 = ":ID\tn:int\ts\r\na\t1\t\xe9\r\nb\t2\tx\r\n";
  ASSERT_EQ(Read(":ID,n:int,s\na,1,é\nb,2,x\n"), expected);
  const Hash128 fingerprint = summary_.fingerprint;
  for (const std::string& text : std::vector<std::string>{
           "\xef\xbb\xbf:ID;n:int;s\r\na;1;é\r\nb;2;x", "sep=!\n:ID!n:int!s\na!1!é\nb!2!x\n\x1a",
           "\n,,\n\":ID\",\"n:int\",\"s\"\ra,\"1\",é\r\r,,\rb,2,x\r  \r",
           "Report;;\n# of, today\n\n:ID;n:int;s\na;1;é\n:ID;n:int;s\nb;2;x\n",
           ":ID, n:int, s\na, 1, \"é\"\nb, 2, x \n", "\xff\xfe" + Utf16(latin1, true),
           "\xfe\xff" + Utf16(latin1, false), Utf16(latin1, true)}) {
    EXPECT_EQ(Read(text), expected) << text;
    EXPECT_EQ(summary_.fingerprint, fingerprint) << text;
  }
  EXPECT_THAT(Read(latin1), HasSubstr("line 2, column 3 (s): got '\xe9', which is not UTF-8"));
  options_.encoding = "windows-1252";
  EXPECT_EQ(Read(latin1), expected);
  options_.name = "again";
  Read(latin1);
  EXPECT_NE(summary_.fingerprint, fingerprint);
}

TEST_F(FileSetTest, TextKeepsItsSpacesQuotesAndLineBreaks) {
  EXPECT_EQ(Read(":ID,s,,\n1, a ,,\n2,5\" disk\n3,\"x,\"\"y\"\"\n\nz\"\n"),
            R"(1:{s: ' a '} 2:{s: '5" disk'} 3:{s: 'x,"y"\n\nz'})");
}

TEST_F(FileSetTest, AnAmbiguousDecimalCommaNeedsTheFlag) {
  EXPECT_EQ(Read(":ID;x:float\n1;1,5\n2;0,125\n"), "1:{x: 1.5} 2:{x: 0.125}");
  EXPECT_THAT(Read(":ID;x:float\n1;1,234\n"), HasSubstr("--decimal-comma"));
  options_.cells.decimal_comma = true;
  EXPECT_EQ(Read(":ID;x:float\n1;1,234\n"), "1:{x: 1.234}");
  EXPECT_THAT(Read(":ID;x:float\n1;1.234\n"), HasSubstr("expected a number without a point"));
}

TEST_F(FileSetTest, AHeaderFileDescribesTheFilesAfterIt) {
  const std::string list = Write("h", "k:ID,n:int") + "," + Write("a", "k:ID,n:int\nx,1\n") + ",";
  EXPECT_EQ(ReadSources({Source::Parse(Kind::kNodes, list + Write("b", "y|2\n")).value()}),
            "1:{k: 'x', n: 1} 2:{k: 'y', n: 2}");
  const Source titled = Source::Parse(Kind::kNodes, list + Write("b", "key,n\ny,2\n")).value();
  EXPECT_THAT(ReadSources({titled}), HasSubstr("pass --skip-headers"));
  options_.skip_headers = true;
  EXPECT_EQ(ReadSources({titled}), "1:{k: 'x', n: 1} 2:{k: 'y', n: 2}");
}

TEST_F(FileSetTest, ErrorsNameFileLineColumnAndValue) {
  const std::pair<std::string, const char*> cases[] = {
      {":ID,s,n:int\r\n\r\n1,\"a\r\nb\",1\r\n2,c,x\r\n",
       "n.csv: line 5, column 3 (n:int): got 'x'"},
      {"n:int\n9223372036854775808\n", "expected an integer"},
      {"n:int\n1.2E+12\n", "expected an integer"},
      {"n:float\n1e999\n", "expected a number"},
      {"n:boolean\nmaybe\n", "expected true or false"},
      {"n:int[]\n1;x\n", "item 2 of the array 'x'"},
      {":ID\n1\n1\n", "line 3, column 1 (:ID): got '1', but an earlier node has the same id"},
      {":ID,s\n,x\n", "expected the node's id"},
      {"a,b\n1\n", "line 2, column 2 (b): the row ends after '1'"},
      {"a,b\n1,2,3\n", "line 2, column 3: got '3', but the header has 2 columns"},
      {"Who,,What,\nid,name,x,y\n", "remove any lines above the header"},
      {"Title,\n1,2\n", "remove any lines above the header"},
      {"n:int\n1.5\n", "expected an integer"},
      {"n:int\n1.000\n", "expected an integer"},
      {"a,b\n1,\"x\n2,y\n",
       "line 2, column 2: the value that begins with 'x\n2,y\n' has no closing"},
      {"a,b\n1,\"x\n2,\"y\"\n", "continues after its closing quotation mark"},
      {"a,b:itn\n", "line 1, column 2: got the header 'b:itn', expected a type"},
      {"a,a:int\n", "has the same name"},
      {"a:ID(A),b:ID(B)\n", "has another id space"},
      {"a:ID,b:ID\nx,1\nx,1\n", "got 'x', with '1', but an earlier node has the same id"},
      {"t:time{timezone:Nowhere}\n", "got the header 't:time{timezone:Nowhere}', but "},
      {"t:datetime{crs:WGS-84}\n", "expected the option timezone"},
      {"p:point{crs:Mars}\n", "expected the option crs"},
      {"d:date{timezone:Z}\n", "only the types time, datetime and point"},
      {"x:float\n\"1,5\"\n1.234\n", "got '1.234', but the column also has '1,5'"},
      {"a\n\xff\n", "which is not UTF-8"},
      {"_start,_end,_type\n", "has only relationships"},
      {"_id,_labels,_start,_end,_type\n1,:A,1,1,T\n", "but the row is a relationship"},
      {":START_ID,:END_ID\n", "use --relationships"},
      {":LABEL\n" + std::string(1025, 'L'), "expected a name of 1 to 1024 bytes"},
      {"\n", "the file is empty"},
      {"PK\x03\x04....", "workbook"},
      {"\xff\xfe" + Utf16("a\nb", true) + "c", "line 2: the text is not valid UTF-16LE"}};
  for (const auto& [text, error] : cases) EXPECT_THAT(Read(text), HasSubstr(error));
  EXPECT_THAT(Read(":ID\n1\n", ":START_ID,:END_ID\n1,1\n1,2\n"),
              HasSubstr("r.csv: line 3, column 2 (:END_ID): got '2', but no node"));
  EXPECT_THAT(Read(":ID\n1\n", ":START_ID(P),:END_ID\n"), HasSubstr("has the column :ID(P)"));
  EXPECT_THAT(Read(":ID\n1\n", ":TYPE,:TYPE\n"), HasSubstr("has the same purpose"));
  EXPECT_THAT(Read(":ID\n1\n", "a,b\n"), HasSubstr("expected a header with the columns"));
}

TEST_F(FileSetTest, ResolvesManyEndsAndReportsTheFirstBadId) {
  constexpr int kCount = 2500;
  std::string nodes = ":ID\n";
  std::string links = ":START_ID,:END_ID\n";
  std::string expected;
  for (int i = 0; i < kCount; ++i) {
    absl::StrAppend(&nodes, "n", i, "\n");
    absl::StrAppend(&links, "n", i * 7 % kCount, ",n", i, "\n");
    absl::StrAppend(&expected, " ", i * 7 % kCount + 1, "-R-", i + 1, "{}");
  }
  EXPECT_THAT(Read(nodes, links), ::testing::EndsWith(expected));
  EXPECT_THAT(Read(nodes, links + "n1,x\ny,n1\n"), HasSubstr("r.csv: line 2502, column 2"));
  EXPECT_THAT(Read(nodes + "n9\nn0\n", links + "y,n1\n"), HasSubstr("n.csv: line 2502, column 1"));
}

TEST_F(FileSetTest, RowsAndBatchesAreBounded) {
  std::string text = "n\n";
  for (size_t i = 0; i <= kBatchRowsMax; ++i) text += "1\n";
  Read(text + std::string(prod::csv::kRowBytesMax - 100, 'x') + "\n1\n");
  EXPECT_THAT(sizes_, ElementsAre(kBatchRowsMax, 1, 1, 1));
  EXPECT_THAT(Read("s\n" + std::string(prod::csv::kRowBytesMax + 1, 'x')),
              HasSubstr("import.row_bytes_max"));
  text = "l:float[]\n1";
  while (text.size() < prod::csv::kRowBytesMax / 4) text += ";1";
  EXPECT_THAT(Read(text), HasSubstr("import.row_bytes_max"));
}

TEST_F(FileSetTest, AFileThatChangesAfterTheCheckYieldsNoChangedBatch) {
  for (const char* changed : {"n\n1\n3\n", "n\n1\n", "m\n1\n2\n"}) {
    between_passes_ = [&] { Write("n.csv", changed); };
    EXPECT_THAT(Read("n\n1\n2\n"), HasSubstr("n.csv has changed"));
    EXPECT_THAT(sizes_, ElementsAre());
  }
}

}  // namespace
}  // namespace graphdb::cli::csv
