package smith

import (
	"maps"
	"slices"
	"strings"
)

// commonSyntax and extendedSyntax declare calls with a syntax of their own, which pg_proc cannot
// describe, in the format of parseFunctions. PostgreSQL lacks those of extendedSyntax.
const commonSyntax = `
f coalesce(anyelement,anyelement...) anyelement
f greatest(anyelement,anyelement...) anyelement
f least(anyelement,anyelement...) anyelement
f nullif(anyelement,anyelement) anyelement
f array(anyelement) anyelement[] (ARRAY[$1])
f array(anyelement,anyelement,anyelement) anyelement[] (ARRAY[$1, $2, $3])
f array(anyelement,anyelement) anyelement[] (ARRAY[[$1], [$2]])
f subscript(anyelement[],int4) anyelement (($1)[$2])
f subscript(anyelement[],int4,int4) anyelement (($1)[$2][$3])
f subscript(anyelement[],int4,int4) anyelement[] (($1)[$2:$3])
f subscript(anyelement[],int4) anyelement[] (($1)[:$2])
f subscript(anyelement[],int4) anyelement[] (($1)[$2:])
f ->(jsonb,text) jsonb (($1)[$2])
f row(any,any) text (ROW($1, $2))::TEXT
f row(anyelement,any) anyelement ((ROW($1, $2)).f1)
f row(any,any) bool (ROW($1, $2) IS NULL)
f row(any,any) bool (ROW($1, $2) IS NOT NULL)
f row(int8,anyelement,numeric,anyelement) bool (ROW($1, $2) <= ROW($3, $4))
f row(float8,anyelement,int4,anyelement) bool (ROW($1, $2) IS DISTINCT FROM ROW($3, $4))
f row(any,any) jsonb to_jsonb(ROW($1, ROW($2)))
f any(anyelement,anyelement[]) bool ($1 = ANY ($2))
f any(anyelement,anyelement[]) bool ($1 <> ALL ($2))
f any(anyelement,anyelement[]) bool ($1 < SOME ($2))
f any(anyelement,anyelement[]) bool ($1 >= ALL ($2))
f like_any(text,text,text) bool ($1 LIKE ANY (ARRAY[$2, $3]))
f between(anyelement,anyelement,anyelement) bool ($1 BETWEEN SYMMETRIC $2 AND $3)
f between(anyelement,anyelement,anyelement) bool ($1 NOT BETWEEN $2 AND $3)
f like_escape(text,text,text) bool ($1 LIKE $2 ESCAPE $3)
f like_escape(text,text,text) bool ($1 NOT ILIKE $2 ESCAPE $3)
f similar_to_escape(text,text) bool ($1 SIMILAR TO $2)
f similar_to_escape(text,text,text) bool ($1 NOT SIMILAR TO $2 ESCAPE $3)
f position(text,text) int8 POSITION($1 IN $2)::INT8
f substring(text,int4,int4) text SUBSTRING($1 FROM $2 FOR $3)
f substring(text,int4) text SUBSTRING($1 FOR $2)
f substring(text,text) text SUBSTRING($1 FROM $2)
f overlay(text,text,int4,int4) text OVERLAY($1 PLACING $2 FROM $3 FOR $4)
f trim(text,text) text TRIM(BOTH $2 FROM $1)
f trim(text,text) text TRIM(LEADING $2 FROM $1)
f trim(text) text TRIM(TRAILING FROM $1)
f at_time_zone(timestamp,text) timestamptz ($1 AT TIME ZONE $2)
f at_time_zone(timestamptz,text) timestamp ($1 AT TIME ZONE $2)
f overlaps(timestamp,timestamp,timestamp,interval) bool (($1, $2) OVERLAPS ($3, $4))
f extract_year(timestamp) float8 EXTRACT(YEAR FROM $1)::FLOAT8
f extract_epoch(interval) float8 EXTRACT(EPOCH FROM $1)::FLOAT8
`

const extendedSyntax = `
f if(bool,anyelement,anyelement) anyelement
f ifnull(anyelement,anyelement) anyelement
f is_nan(float8) bool ($1 IS NAN)
f is_of(any) bool ($1 IS OF (INT8, TEXT))
f annotate(int8) int8 ANNOTATE_TYPE($1, INT8)
f labeled(anyelement,any) anyelement ((($1, $2) AS a, b)).a
f type_of(any) text pg_typeof($1)::TEXT
f days(int8) date ($1::DATE)
f seconds(int8) timestamp ($1::TIMESTAMP)
f seconds(int8) timestamptz ($1::TIMESTAMPTZ)
f seconds(numeric) interval ($1::INTERVAL)
f count(date) int8 ($1::INT8)
f count(timestamptz) numeric ($1::NUMERIC)
f count(interval) float8 ($1::FLOAT8)
f count(interval) int8 ($1::INT8)
f record(int8,text) bool (ROW($1, $2) = '(1,"a ""b"" \c")')
f record(text,text) bool (ROW($1, $2) < '(a,)')
`

// argumentPool holds meaningful values for parameters of some types.
type argumentPool struct {
	fits   func(Type) bool
	values []string
}

func isNumber(t Type) bool    { return t.family() == numberFamily }
func isText(t Type) bool      { return t.is("text", "name") || t.polymorphic() && !t.Array }
func isFraction(t Type) bool  { return isNumber(t) && !t.isInteger() }
func isTextArray(t Type) bool { return t == textType.array() }
func isInterval(t Type) bool  { return t.is("interval") }
func isJSON(t Type) bool      { return t.is("jsonb") }

// argumentPools are referred to by argumentHints.
var argumentPools = map[string]argumentPool{
	"size":      {isNumber, split("0|1|2|3|5|8|-1|20")},
	"small":     {isNumber, split("1|1|2|2|3|4|0|-1|-2|7")},
	"index":     {isNumber, split("0|0|1|2|3")},
	"positive":  {isNumber, split("1|2|3|4|7|10")},
	"base":      {isFraction, split("1|2|3|4|7|10|0.5")},
	"exponent":  {isFraction, split("1|2|2|3|4|0|-1|-2|7|0.5")},
	"bit":       {isNumber, split("0|1")},
	"dimension": {isNumber, split("1|1|1|2|0")},
	"step":      {isNumber, split("1|2|3|-1|-2")},
	"code":      {isNumber, split("65|97|32|228|8364|128512|1|127|255")},
	"year":      {isNumber, split("2020|1999|1|-44|2024|9999")},
	"unit":      {isFraction, split("0|1|0.5|0.25|0.9|0.1|0.75")},
	"fractions": {func(t Type) bool { return t == floatType.array() }, split("{0.5}|{0,0.25,1}|{}|{0.9,NULL,0.1}")},
	"sizes":     {func(t Type) bool { return t.Array && t.element().isInteger() }, split("{2}|{3}|{0}|{1}|{2,2}|{1,3}|{}")},
	"stride":    {isInterval, split("1 day|15 minutes|7 days|1 hour 30 minutes|36 hours")},
	"longstep":  {isInterval, split("1 year|1000 days|-2 years|14 mons 1 day")},
	"recent":    {func(t Type) bool { return t.family() == timestampFamily }, timestamps},
	"offset":    {isInterval, split("1 hour|-8 hours|05:30|0")},
	"object":    {isJSON, split(`{"a": 1, "b": [1, 2]}|{"a": {"b": null}, "c": "x"}|{}|{"b": true}`)},
	"list":      {isJSON, split(`[1, 2, 3]|["a", null, {"a": 1}]|[]|[[1], [2, 3]]`)},
	"container": {isJSON, split(`{"a": 1, "b": [1, 2]}|{"a": {"b": [0, {"c": 1}]}}|[1, "a", [2]]|{}|[]|[{"a": 1}]`)},
	"bounds":    {isText, split("[)|[]|(]|()")},
	"key":       {isText, split("a|a|b|c|0|1")},
	"path":      {isTextArray, split("{a}|{b}|{a,b}|{a,b,0}|{0}|{-1}|{1,a}|{0,a}|{b,5}|{b,-5}|{}|{c}|{a,NULL}")},
	"pairs":     {isTextArray, split("{a,1}|{a,1,b,2}|{}|{{a,1},{b,NULL}}|{b,x,b,y}")},
	"keys":      {isTextArray, split("{a,b}|{c,a}|{b,b}")},
	"json":      {isText, samples["jsonb"].unusual},
	"like":      {isText, split(`a%|%b|%b%|a_|_|%|ab|ab%|A%|a_c|%o w%|__%|\%|a\_|%\\%||ä%|%_|a#%|%a%b%`)},
	"escape":    {isText, split(`#|\||#|a`)},
	"similar":   {isText, strings.Split(`a%;%(b|c);(a|b)*;[a-c]+;a_;ab?c?;_{2};%;a{1,2}b%;[^a]%;%#"b#"%;a.c;(ab)+%`, ";")},
	"regexp": {isText, strings.Split(`a;^a;b$;a.;[a-c]+;(a)(b)?;a|b;\d+;\s;\w+;(l+)o;^$;.;x*;[[:alpha:]]+;[^a];(?:ab)+;a{2,};A;o.*?o;`+
		`(.)(.);^(.*)$;\.;,;ä;;(a|b)c?;\mw;[;(`, ";")},
	"flags":       {isText, split("i|i|c||n|s|x|p|w|q|b|e|t|ic|m")},
	"globalflags": {isText, split("g|g|i|gi|")},
	"replacement": {isText, split(`X||\1|[\&]|\2\1|\\|ä`)},
	"separator":   {isText, split(",| |b||ab|l")},
	"field":       {isText, split("year|month|day|hour|minute|second|quarter|week|decade|century|millennium|milliseconds|microseconds|YEAR|days|s|ms|us|mon|hrs|y")},
	"datefield":   {isText, split("year|month|day|quarter|week|decade|century|millennium|dow|isodow|doy|isoyear|epoch|julian")},
	"timefield":   {isText, split("hour|minute|second|milliseconds|microseconds|epoch")},
	"anyfield": {isText, split("year|month|day|hour|minute|second|quarter|week|decade|century|millennium|milliseconds|microseconds|" +
		"dow|isodow|doy|isoyear|epoch|julian|timezone|timezone_hour|timezone_minute")},
	"zone": {isText, split("UTC|America/New_York|Europe/Berlin|Asia/Kolkata|Australia/Lord_Howe|Pacific/Apia|EST|PST|CET|UTC+3|+05:30|-8|utc|america/los_angeles|EST5EDT|" +
		"MSK|NOVT|<+03>-3|CST6CDT,M4.1.0,M10.5.0|AAA-1:30BBB")},
	"timeformat": {isText, split(`YYYY-MM-DD|HH24:MI:SS|HH12:MI AM|HH:MI p.m.|Month DD, YYYY|FMMonth FMDDth|MON mon Mon|DAY day Day|DY Dy dy|DDD D ID|IYYY-IW-ID|IDDD IYY IY I|` +
		`WW W Q CC|J|RM rm|Y,YYY YYY YY Y|MS US|FF1 FF3 FF6|SSSS|BC b.c. AD|TZ OF|TZH:TZM|"year" YYYY|DDTH FMHH24th|FXYYYY|TMMonth|\"YY\"|`)},
	"numberformat": {isText, split(`999|9999.99|0000|FM999.990|9,999,999.9|S999|999S|999MI|999PR|SG999|PL999|999D99|9G999|L999|999V99|RN|FMrn|999th|9.99EEEE|FM9999999999999999999.999|` +
		`.99|90.00|B999|"n="999|9 9 9|FM0.0|MI999|`)},
	"strftime":  {isText, split("%Y-%m-%d|%H:%M:%S|%a %A %b %B|%j %U %W %w %u|%y %C %e %I %p|%f %z %Z|%c|%x %X|%D %F %T %R|%s %%|%G %V|%")},
	"format":    {isText, split(`%s|%s and %s|%I|%L|%%%s|%2$s %1$s|%5s.|%-5s.|%1$L %1$I|%*s|plain|%3$s|%z|%2$*1$s|%-*2$L|%0$s|%`)},
	"encoding":  {isText, split("hex|base64|escape|HEX")},
	"charset":   {isText, split("UTF8|LATIN1|utf-8|SQL_ASCII")},
	"privilege": {isText, split("SELECT|INSERT|UPDATE|USAGE|CREATE|CONNECT|EXECUTE|MEMBER|select, delete|SELECT WITH GRANT OPTION")},
	"setting":   {isText, split("timezone|search_path|datestyle|application_name|server_version|no.such")},
	"unicode":   {isText, split(`\0061|\+01F600|\u00e4b|\U0001F600|\D83D\DE00|\\|a|\0000|\+110000`)},
	"treatment": {isText, split("use_json_null|delete_key|return_target|raise_exception")},
	"address":   {isText, samples["inet"].common},
	"uuid":      {isText, samples["uuid"].common},
	"bytes16":   {func(t Type) bool { return t.is("bytea") }, split(`\x00000000000000000000ffff01020304|\xa0eebc999c0b4ef8bb6d6bb9bd380a11`)},
}

// argumentHints says which pools suit the parameters of a function. Keys are function names; a key
// name/type applies if any parameter has that type. Values have one word per parameter, of which
// the last repeats: "_" for any value, or pool names separated by "|". A leading "!" makes the hint
// mandatory, because other values would produce huge results. Functions without hints get random
// arguments of the right types.
var argumentHints = expandKeys(map[string]string{
	"repeat lpad rpad": "_ !size _", "factorial !": "!size", "array_fill": "_ !sizes", "^ pow power": "base !exponent",
	"<< >>": "_ size", "round trunc": "_ !small", "exp sinh cosh": "!exponent", "/ // % mod div": "_ positive", "chr": "code",
	"sqrt ln log log10 |/ acosh": "base", "acos asin acosd asind atanh": "unit", "cot cotd": "positive",
	"int4range int8range numrange daterange tsrange tstzrange": "_ _ !bounds",
	"generate_series": "!small|recent !size|recent !step|longstep", "generate_subscripts": "_ dimension _",
	"array_length array_lower array_upper": "_ dimension", "trim_array": "_ bit", "subscript": "_ !small", "array_position": "_ _ small",
	"left right": "_ small", "substr substring": "_ small|regexp index|escape", "overlay": "_ _ positive index", "split_part": "_ separator step",
	"get_bit get_byte": "_ index", "set_bit set_byte": "_ index bit", "set_masklen": "_ size", "width_bucket": "_ _ _ positive",
	"string_to_array string_to_table array_to_string": "_ separator _", "format": "!format _",
	"~~ !~~ ~~* !~~* like_any": "_ like", "like_escape ilike_escape not_like_escape not_ilike_escape": "_ like escape",
	"similar_to_escape not_similar_to_escape": "_ similar escape", "~ !~ ~* !~* regexp_extract": "_ regexp",
	"regexp_like regexp_match regexp_split_to_array regexp_split_to_table": "_ regexp flags", "regexp_matches": "_ regexp globalflags",
	"regexp_count regexp_instr regexp_substr": "_ regexp positive positive|flags bit|flags flags|index",
	"regexp_replace": "_ regexp replacement globalflags|positive index globalflags",
	"date_trunc":     "field _ zone", "date_part extract": "anyfield _", "date_part/date extract/date": "datefield _",
	"date_part/interval extract/interval": "field _", "date_bin": "stride _",
	"date_part/time extract/time date_part/timetz extract/timetz date_trunc/time extract_duration": "timefield _",
	"timezone": "zone|offset _", "at_time_zone": "_ zone", "to_char": "_ timeformat", "experimental_strftime": "_ strftime",
	"to_char/int4 to_char/int8 to_char/numeric to_char/float4 to_char/float8": "_ !numberformat",
	"make_date make_timestamp make_timestamptz":                               "year positive positive size size size zone", "make_time": "positive",
	"encode": "_ encoding", "convert_to convert_from": "_ charset", "pg_char_to_encoding": "charset", "current_setting": "setting _",
	"unistr": "!unicode", "jsonb_set_lax": "container path _ _ treatment", "jsonb_delete_path": "container path", "jsonb_delete": "container key|small|path",
	"to_ip": "address", "to_uuid": "uuid", "from_ip from_uuid": "bytes16", "json_valid": "json",
	"-> ->> ? json_exists jsonb_exists": "_ key|small", "#> #>> ?| ?&": "_ path", "-/jsonb": "container key|small|path",
	"json_extract_path jsonb_extract_path json_extract_path_text jsonb_extract_path_text": "_ key",
	"#- json_set jsonb_set json_insert jsonb_insert json_remove_path jsonb_remove_path":   "container path _",
	"json_object jsonb_object": "!pairs !keys", "json_object_agg jsonb_object_agg": "!key _",
	"json_each jsonb_each json_each_text jsonb_each_text json_object_keys jsonb_object_keys":                                           "object",
	"json_array_length jsonb_array_length json_array_elements jsonb_array_elements json_array_elements_text jsonb_array_elements_text": "list",
	"percentile_cont percentile_disc": "!unit|fractions _", "ntile": "!positive", "nth_value": "_ !positive", "lag lead": "_ small _",
	"current_time current_timestamp localtime localtimestamp": "!index",
})

// argumentLists holds whole argument lists for functions whose text arguments must match.
var argumentLists = expandKeys(map[string]string{
	"to_date to_timestamp": `2020-02-29;YYYY-MM-DD|05 Dec 2000;DD Mon YYYY|20200131;YYYYMMDD|2020-060;YYYY-DDD|2020 10 3;IYYY IW ID|2451187;J|` +
		`March 3rd, 99;Month DDth, YY|2020-01-01 13:14:15;YYYY-MM-DD HH24:MI:SS|01:02 PM;HH12:MI AM|15.123;SS.MS|15.000123;SS.US|44 BC;YYYY BC|` +
		`2020-01-01 10 +05:30;YYYY-MM-DD HH24 TZH:TZM|XII 2020;RM YYYY|Monday 2020-01-06;Day YYYY-MM-DD|21 05;CC YY|2,020;Y,YYY|2020 3600;YYYY SSSS|` +
		`2020 5;YYYY WW|2020   JUN;YYYY MON|2020/6;FXYYYY/MM|2020-02-30;YYYY-MM-DD|x;YYYY|13;HH12|y2020;"y"YYYY|2020 2;YYYY Q|9;Y|2020-1;YYYY-MM-DD`,
	"to_number": `123;999|12,454.8-;99G999D9S|-12.5;S99.9|<12>;99PR|12-;99MI|0012;0000|1 2;9 9|.5;.9|12.345;99.9|x;9|$12;L99|12;99V9|5th;9th|+3;SG9`,
	"decode":    `0aff;hex|0A FF;hex|YWJj;base64|YQ==;base64|a\000b;escape|a\\b;escape|;hex|0;hex|Y;base64|\9;escape|a;other`,
})

// expandKeys returns m with one entry for each space-separated word of a key.
func expandKeys(m map[string]string) map[string]string {
	out := map[string]string{}
	for _, names := range slices.Sorted(maps.Keys(m)) {
		for _, name := range strings.Fields(names) {
			out[name] = m[names]
		}
	}
	return out
}

// hintsFor returns the hint for each parameter of f, or nil.
func hintsFor(f *function) []string {
	for _, p := range f.params {
		if h, ok := argumentHints[f.name+"/"+p.Name]; ok {
			return strings.Fields(h)
		}
	}
	switch {
	case strings.HasSuffix(f.name, "LIKE"):
		return []string{"_", "like"}
	case strings.HasSuffix(f.name, "SIMILAR TO"):
		return []string{"_", "similar"}
	}
	return strings.Fields(argumentHints[f.name])
}

// hintedArgument returns a meaningful constant for parameter i, which has type t, or false.
func (g *Generator) hintedArgument(hints []string, i int, t Type) (term, bool) {
	if len(hints) == 0 {
		return term{}, false
	}
	hint, mandatory := strings.CutPrefix(hints[min(i, len(hints)-1)], "!")
	ignore := 4
	if g.stmt.probing {
		ignore = 20
	}
	if hint == "_" || !mandatory && g.chance(ignore) {
		return term{}, false
	}
	for name := range strings.SplitSeq(hint, "|") {
		if pool := argumentPools[name]; pool.fits(t) {
			if t.polymorphic() {
				t = textType
			}
			value := pick(g, pool.values)
			if parts := templateParts[name]; parts != nil && g.stmt.probing && g.chance(60) {
				value = g.compose(parts)
			}
			return term{literal(value, t), t}, true
		}
	}
	return term{}, false
}
