package smith

import "strings"

// valueSamples holds the text of values of one type.
type valueSamples struct {
	// common values are few, so that rows of different tables join.
	common []string
	// edge values are valid, but extreme or easy to confuse.
	edge []string
	// unusual holds other input formats and invalid input, for testing the type's parser.
	unusual []string
}

func split(list string) []string { return strings.Split(list, "|") }

var (
	smallIntegers = split("0|1|2|3|4|5|6|7|8|9|10|-1|-2|12|100")
	floats        = split("0|1|2|3|-1|0.5|1.5|2.5|-2.5|0.25|10|100|0.1|7")
	unusualNumber = split(" 12 |+5|-0|007|1e2|1E+2|1.e1|.5|5.|1e|e1|.|-|| |1 2|1,000|inf|+inf|-INF|infinity|nan|1e400|1e-400|0e999|1.5|--1|१")

	texts = valueSamples{
		common: split("a|b|c|ab|abc|abd|B|Ab|zz|hello world|1|10|foo"),
		edge: append(split(`| |a | a|ä|é|ß|İ|日本語|😀|a'b|a"b|a\b|%|_|a%|a,b|{a}|null|1.0|1.00|ÿ|ab`+"\U0010FFFF|a\tb|a\nb|\x01|e\u0301"),
			strings.Repeat("xy", 40), strings.Repeat("long ä ", 50)),
	}
	timestamps = split("2020-01-01 00:00:00|2020-01-01 12:00:00|2020-01-02 00:00:00|2020-02-29 23:59:59|2021-03-14 02:30:00|" +
		"2021-11-07 01:30:00|1999-12-31 23:59:59.5|2024-06-15 08:15:30.123456|2020-01-31 10:00:00")
	edgeTimestamps = split("infinity|-infinity|1970-01-01 00:00:00|1969-12-31 23:59:59.999999|2000-01-01 00:00:00|0001-01-01 00:00:00|" +
		"0001-12-31 23:59:59 BC|0044-03-15 12:00:00 BC|9999-12-31 23:59:59.999999|10000-01-01 00:00:00|1582-10-10 00:00:00|" +
		"2038-01-19 03:14:08|1900-02-28 12:00:00|2262-04-12 00:00:00|4713-01-01 00:00:00 BC|294000-01-01 00:00:00")
	unusualTimestamps = split("epoch|January 8, 1999|1999-Jan-08|08-Jan-1999|Jan-08-99|1/8/1999|01/02/03|19990108|990108|1999.008|J2451187|" +
		"January 8, 99 BC|2020-01-01T10:20:30|2020-01-01T10:20:30Z|20200101T102030|2020-01-01 10:20|2020-01-01 10:20:30.1234567|" +
		"2020-01-01 4:05 PM|2020-01-01 12:00 AM|2020-01-01 24:00:00|2020-01-01 23:59:60|2020-01-01 10:00:00+05:30|2020-01-01 10:00 -0800|" +
		"2020-01-01 10:00 PST|2020-07-01 10:00 America/New_York|2020-01-01 10:00 UTC+3|Wed Jan 01 10:20:30 2020|Wednesday, 1 January 2020|" +
		"2020-01-01 allballs|2020-02-30|2020-13-01|0000-01-01|2020-01-01 25:00|2020-01-01 10:61|2020-01-01 10:00+16|2020|2020-01||x|" +
		" 2020-1-1 |2020/01/02|2020-01-01 AD|5874898-01-01|4714-11-23 BC|2020-01-01 10:00 Mars/Base")
	unusualTimes = split("4:05|04:05:06.789|040506|4:05 PM|12:00 AM|12:30 PM|13:00 PM|allballs|24:00:01|23:59:60|10:00:00.9999999|04:05:06-8|" +
		"04:05-08:00|040506+0730|04:05:06 PST|2003-04-12 04:05:06 America/New_York|T10:20:30|10:00Z|25:00|10|10:60||10:00+16")
	integerRanges = valueSamples{split("[1,3)|[1,2]|(0,5)|[3,10)|[5,6)|[-2,1]"), split("empty|(,)|(,3)|[3,)|[2,2)"),
		split(` [ 1 , 2 ] |EMPTY|["1","2")|[,]|[2,1]|[1,2|1,2|[1,2,3]|[a,b]|`)}
	dateRanges = valueSamples{split("[2020-01-01,2020-01-02)|[2020-01-01,2020-01-31]|[2020-01-02,2020-02-29)|(1999-12-31,2024-06-15)"),
		split("empty|(,)|[2020-01-02,)|[-infinity,infinity]|(,2020-01-01]"), split(`["January 8, 1999",)|[2020-02-30,)|[2021-01-01,2020-01-01]`)}
	unusualBits = split("b101|B1|x1F|XA|2|1 0|x|xG")
)

// samples maps type names to values. Columns can have every catalog type that is listed here.
var samples = map[string]valueSamples{
	"bool": {common: split("true|false"), unusual: split("t|F|yes|no|on|off|1|0| true |tr|y|n|o|of|2||truee")},
	"int2": {smallIntegers, split("32767|-32768|32766|255|256|-128|181"), append(split("32768|-32769"), unusualNumber...)},
	"int4": {smallIntegers, split("2147483647|-2147483648|65536|32768|46341|16777217|109|110"), append(split("2147483648"), unusualNumber...)},
	"int8": {smallIntegers, split("9223372036854775807|-9223372036854775808|9223372036854775806|2147483648|-2147483649|4294967296|" +
		"9007199254740993|255|256|-256|1000000|63|64"), append(split("9223372036854775808"), unusualNumber...)},
	"float4": {floats, split("NaN|Infinity|-Infinity|-0|3.4028235e38|1e-45|1.17549435e-38|16777216|1e10|0.3|1e-5|1234567"), unusualNumber},
	"float8": {floats, split("NaN|Infinity|-Infinity|-0|1.7976931348623157e308|5e-324|2.2250738585072014e-308|9007199254740992|" +
		"9223372036854775808|1e15|1e-5|0.30000000000000004|-0.5|1e100|0.49999999999999994"), unusualNumber},
	"numeric": {split("0|1|1.0|1.00|2|2.0|2.5|2.50|-1|-1.5|0.5|3|10|10.0|0.1|99.99|7"),
		split("NaN|Infinity|-Infinity|0.00|-0.0|0.000000001|1e20|1e-20|9223372036854775807.5|-9223372036854775808|0.005|1.005|" +
			"123456789012345678901234567890.123456789|0.99999999999999999999|1000|1e3"), unusualNumber},
	"text": texts, "varchar": texts, "bpchar": texts,
	"name":  {common: texts.common, edge: split("|ä|a b|A")},
	"char":  {common: split("a|b|c|Z|1"), edge: split("| "), unusual: split("abc")},
	"bytea": {split(`a|ab|abc|b|\x00|\x01|\x0102|\xff`), split(`|\x0000|\x00ff|\xff00|\xffff|\x6100|\x5c|\x27|\xc3a4|\xc3`), split(`\001|\\|a\000b|\x0|\xZZ|\x 01 02|\X01|\9|\400|ä`)},
	"date": {split("2020-01-01|2020-01-02|2020-01-31|2020-02-29|2021-03-14|1999-12-31|2024-06-15|2021-01-03"),
		split("infinity|-infinity|1970-01-01|1969-12-31|0001-01-01|0001-12-31 BC|9999-12-31|10000-01-01|1582-10-10|4713-01-01 BC|5874897-12-31"), unusualTimestamps},
	"timestamp":   {timestamps, edgeTimestamps, unusualTimestamps},
	"timestamptz": {append(split("2020-01-01 01:00:00+01|2020-01-01 00:00:00-08"), timestamps...), edgeTimestamps, unusualTimestamps},
	"time":        {split("00:00:00|01:00:00|12:00:00|12:30:45|08:15:30.5|23:00:00"), split("24:00:00|23:59:59.999999|00:00:00.000001|11:59:59.995"), unusualTimes},
	"timetz": {split("00:00:00+00|12:00:00+00|13:00:00+01|04:00:00-08|12:30:45+05:30"),
		split("24:00:00+00|00:00:00+15:59|23:59:59.999999-15:59|12:00:00+00:00:01"), unusualTimes},
	"interval": {split("0|1 day|24 hours|1 mon|30 days|1 hour|90 minutes|1 year|2 days 03:04:05|-1 day|1.5 seconds|1 year 2 mons 3 days"),
		split("1 mon -30 days|-1 day +25 hours|0.000001 seconds|-0.000001 seconds|360 days|100000 years|-100000 years|1000000 hours|-1 year +1 mon -1 day +1 hour"),
		split("P1Y2M3DT4H5M6S|P1W|PT0.5S|P0001-02-03T04:05:06|P00010203T040506|P1-2|PT1e1M|P-1.5DT-2H|P1.5Y|PT|P|1-2|-1-2|3 4:05:06|-3 4:05:06|1-2 3 4:05:06|@ 1 day ago|1 day 2 hours ago|1.5 years|" +
			"1.5 months|1.5 weeks|0.5 days|1 decade|2 centuries|1 millennium|5 ms|5 us|1d 2h 3m 4s|10|1:2|1:2.5|100:00:00|1 day 1 day|1 fortnight||ago|" +
			"2147483648 days|178956971 years|2562047789 hours|+1 day -01:00|1 yr 2 mon|1 quarter|1-12|1:60")},
	"uuid": {split("00000000-0000-0000-0000-000000000001|00000000-0000-0000-0000-000000000002|a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11|7f000000-0000-4000-8000-000000000000"),
		split("00000000-0000-0000-0000-000000000000|ffffffff-ffff-ffff-ffff-ffffffffffff|80000000-0000-0000-0000-000000000000"),
		split("A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11|{a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11}|a0eebc999c0b4ef8bb6d6bb9bd380a11|a0ee-bc99-9c0b-4ef8-bb6d-6bb9-bd38-0a11|a0eebc99||{a0eebc999c0b4ef8bb6d6bb9bd380a11")},
	"inet": {split("10.0.0.1|10.0.0.2|10.0.0.0/8|10.0.0.1/24|192.168.1.5|192.168.1.0/24|127.0.0.1"),
		split("0.0.0.0/0|0.0.0.0|255.255.255.255|::|::/0|::1|2001:db8::1|2001:db8::/32|::ffff:1.2.3.4|ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff"),
		split("10/8|10.1/16|10.1|1.2.3.4/33|256.0.0.1|::1/129|2001:0DB8:0:0:0:0:0:1|1.2.3.4/|1.2.3.04|1::2::3||::1.2.3.4")},
	"jsonb": {split(`{"a": 1}|{"a": 1, "b": 2}|{"a": {"b": [1, 2]}}|{"b": "a"}|[1, 2, 3]|["a", "b"]|[{"a": 1}, {"a": 2}]|{"a": [1], "c": null}|{"a": true}|1|"a"`),
		split(`{}|[]|null|true|false|""|1.0|1.00|{"a": 1.0}|[1.0, 1]|[[]]|[{}]|{"a": {}}|{"a": []}|[null]|[[1, 2], [3]]|[1, 1]|-0.5|1e20|"ä\n\"\\"|{"a": {"a": {"a": {"a": 0}}}}|{"a": null}`),
		split(` { "b" : 1 , "a" : 2 } |{"a":1,"a":2}|"\u00e4"|"\ud83d\ude00"|"\ud83d"|"\u0000"|"\/\b\f\r\t"|1E2|1e-2|-0|01|1.|[1,]|{"a"}|{a:1}|tru|nul||[1] 2|"a|"\x"|[[[[[[1]]]]]]`)},
	"bit":    {common: split("0000|0001|0101|1010|1111|1000"), unusual: unusualBits},
	"varbit": {split("0000|0001|0101|1010|1111|1000"), append(split("|0|1|10|00000000|111111111"), strings.Repeat("10", 32), strings.Repeat("1", 65)), unusualBits},
	"oid":    {split("0|1|2|16|25|100|101|1259"), split("4294967295|2147483648"), split("-1|4294967296| 1 |x|")},

	"int4range": integerRanges, "int8range": integerRanges, "daterange": dateRanges, "tsrange": dateRanges, "tstzrange": dateRanges,
	"numrange": {split("[1,3)|(1,3]|[0.5,2.5]|[3,10)|[2,2]"), integerRanges.edge, integerRanges.unusual},
	"macaddr":  {split("08:00:2b:01:02:03|08:00:2b:01:02:04|00:00:00:00:00:00"), split("ff:ff:ff:ff:ff:ff"), split("0800.2B01.0203|08002b-010203|08:00|")},

	"regclass":     {common: split("pg_class|pg_catalog.pg_type|information_schema.tables")},
	"regtype":      {common: split("int8|text|numeric|bool|timestamp with time zone|text[]|varchar(3)")},
	"regproc":      {common: split("now|pi|version")},
	"regprocedure": {common: split("now()|pi()|abs(int8)")},
	"regnamespace": {common: split("public|pg_catalog")},
	"regrole":      {common: split("root")},
}

// unusualArrays are array literals for any element type; $1 and $2 stand for elements.
var unusualArrays = split(`{{$1,$2},{$2,$1}}|{{$1},{$2}}|[0:1]={$1,$2}|[-2:-2]={$1}|[1:1][2:3]={{$1,$2}}| { $1 , $2 } |{{}}|{null,$1}|` +
	`{{$1},{$1,$2}}|{$1,}|{$1|$1|{$1}}|[1:3]={$1}|{{{$1}}}|`)
