package smith

import (
	"slices"
	"strings"
)

// This file builds input for parsers from parts, so that it reaches combinations that no list of
// whole samples has.

// textParts describes a text as a sequence of slots.
type textParts []textSlot

// textSlot contributes between low and high of its choices.
type textSlot struct {
	low, high int
	choices   []string
}

func slot(low, high int, choices string) textSlot {
	return textSlot{low, high, strings.Split(choices, ";")}
}

func (g *Generator) compose(parts textParts) string {
	var b strings.Builder
	for _, s := range parts {
		for range g.between(s.low, s.high) {
			b.WriteString(pick(g, s.choices))
		}
	}
	return b.String()
}

var (
	numberTemplate = textParts{
		slot(0, 1, `FM;FM;S;MI;PL;SG;L;B;fm;"x"`), slot(0, 5, "9;9;9;9;9;0;0;,;G; "), slot(0, 1, ".;.;.;D;V"), slot(0, 3, "9;9;0"),
		slot(0, 1, "S;MI;PL;SG;PR;TH;th;L;EEEE;RN;FM;.;%;abc"),
	}
	regexpAtoms = slot(1, 3, `a;b;l;o;.;ä;A; ;1;a*;b+;l?;.*;.+;[a-c];[^ab];[^a]*;[]a];[a-];\d;\D;\s;\S+;\w;\W;[\d,];[\W1];l{2};a{0,2};b{1,};(?:ab|b);`+
		`[[:upper:]];[[:lower:]]+;[[:punct:]];[[:space:]];[[:alnum:]_];[[.a.]];\.;\\;\t;\n;\x61;\u00e4;\040;\cI;(?#c)`)
)

// templateParts describes further values for the argument pools of the same names.
var templateParts = map[string]textParts{
	"numberformat": numberTemplate,
	"base":         {slot(1, 1, "0;1;-1;-2;0.95;1.0001;2.5;1e-20;123456.789;1e100;Infinity;-Infinity;NaN")},
	"exponent":     {slot(1, 1, "0;1;-3;2.5;-0.5;1e-10;25;50.5;-100;710;-750;Infinity;-Infinity;NaN")},
	"timeformat": {slot(0, 1, "FM;FM;TM;FX"), slot(1, 4, "YYYY;YYY;YY;Y;Y,YYY;IYYY;IYY;IY;I;CC;Q;MM;Month;MONTH;mon;Mon;RM;rm;WW;IW;W;J;DDD;IDDD;DD;D;ID;"+
		`Day;dy;HH;HH12;hh24;MI;SS;SSSSS;MS;US;FF2;FF4;FF5;AM;p.m.;BC;a.d.;TZ;tz;OF;TZH;TZM;FM;th;TH; ; ;-;:;"q"`)},
	"like":    {slot(0, 4, `%;%;_;a;b;c;A;ä;\%;\\;\a;#_;o`), slot(0, 1, `%;%;%;\`)},
	"similar": {slot(1, 4, `%;%;_;a;b;c;a*;b+;c?;(a|b);[a-c];[^a];_{2};.;$;\d;\%;#";|`)},
	"regexp":  {slot(0, 1, "^;^;(?i);(?x);(?n);(?e);(?b);(?q);***=;***:;(a);(.);\\A"), regexpAtoms, slot(0, 1, `$;$;|b;(.*);\Z;*;);[b-a];{;{1;\;\q;[[:x:]]`)},
	"unicode": {slot(1, 3, `\0061;\D83D;\DE00;\u00;\;a;\+01F600`)},
	"format":  {slot(1, 3, "%s;%I;%L;%%;%1$s;%2$L;%3s;%-4I;%*s;%*1$s; ;a")},
}

var (
	clockInput = slot(1, 1, "10:20;10:20:30;04:05:06.789;102030;1020;4:05 pm;12:00:00 am;24:00;23:59:60.5;20:30.5;T102030.5;102030-08;h10 mm20 s30.5;3 pm")
	zoneInput  = slot(0, 1, "Z; UTC;+02; -0330;+05:30:15; PST; PDT; CET DST; MSK; zulu;+16")
	dateInput  = textParts{
		slot(0, 1, "Mon ;tuesday, "),
		slot(1, 1, "2020-03-08 ;2021-11-07 ;3/8/2020 ;8.3.2020 ;Mar 8 2020 ;8 March 20 ;2020 Mar 8 ;20200308 ;200308 ;2020-068 ;J2458917.25 ;"+
			"8-mar-2020 ;Sept 30, 1999 at ;y2020m03d08 ;99-01-08 ;1850-01-01 ;the 2nd of Jan 2020 ;1999-08-Jan "),
		{0, 1, clockInput.choices}, zoneInput, slot(0, 1, ";; BC; AD; Europe/Berlin"),
	}
	timeInput = textParts{slot(0, 1, ";2020-07-01 "), clockInput, zoneInput}
)

// inputParts describes input for the parsers of types.
var inputParts = map[string]textParts{
	"date": dateInput, "timestamp": dateInput, "timestamptz": dateInput, "time": timeInput, "timetz": timeInput,
	"interval": {slot(0, 1, "@ ;-;+"), slot(1, 3, "1 year ;2.5 yrs ;-3 mons ;1.25 months ;2 w ;3 days ;-0.5 d ;4 h ;5 mins ;6.75 s ;7 msec ;8 us ;1-6 ;"+
		"04:05 ;-04:05:06.5 ;3 ;1 dec ;2 c "), slot(0, 1, "ago")},
	"numeric": {slot(0, 1, " ;-;+"), slot(0, 3, "0;1;9;12345678901234567890"), slot(0, 1, "."), slot(0, 3, "0;5;99"), slot(0, 1, "e2;E-3;e+30;e")},
	"jsonb":   {slot(0, 1, `[;{"a":;[1,`), slot(1, 1, `"\u00e9\n";"\ud83d\ude00";"\udE00";"\u12";"\u12G4";"a`+"\t"+`";-1.5e+3;1E400;-;2x;true;nulll;{};[]`), slot(0, 1, `];};,"b":2};,2]`)},
	"inet":    {slot(1, 1, "10;10.1;10.1.2;10.1.2.3;::;1::;::1:2;1:2:3:4:5:6:7:8;1:0:0:4:0:0:0:8;::ffff:1.2.3.4;0:0:1::"), slot(0, 1, "/0;/8;/24;/32;/64;/128")},
}

// clockInputs depend on the time at which they are parsed.
var clockInputs = split("now|today|tomorrow|yesterday|today 10:20|10:20 Europe/Berlin")

// timeFields pairs patterns of to_timestamp with text that they read.
var timeFields = split("YYYY=2020|YYYY=-44|YYY=995|YY=69|Y=5|Y,YYY=1,999|CC=19|MM=02|MM=13|Mon=feb|MONTH=October|RM=ix|DD=29|DDth=3rd|DDD=366|WW=9|W=2|D=3|" +
	"Dy=Tue|Day=friday|J=2458917|Q=3|IYYY=2020|IY=21|IW=53|ID=7|IDDD=100|HH24=23|HH12=12|HH=7|MI=59|SS=07|SSSS=86399|MS=5|US=123|FF2=789|" +
	"AM=pm|A.M.=a.m.|BC=BC|B.C.=a.d.|TZH=-03|TZM=30|FMDD=4|OF=+02|TZ=UTC")

// matchingArguments returns the arguments of a function from argumentLists, or a variation.
func (g *Generator) matchingArguments(name, lists string) []string {
	args := strings.Split(pick(g, split(lists)), ";")
	if !g.stmt.probing || g.chance(30) {
		return args
	}
	switch name {
	case "to_number":
		return []string{g.compose(textParts{slot(0, 1, "-;+; ;<;$"), slot(1, 5, "1;2;0;9;,;."), slot(0, 1, "-;+;>;th")}), g.compose(numberTemplate)}
	case "to_date", "to_timestamp":
		args = []string{"", g.maybe(10, "FX")}
		for _, field := range sample(g, timeFields, g.between(1, 4)) {
			pattern, text, _ := strings.Cut(field, "=")
			separator := g.oneOf(" ", " ", "-", "/", "")
			args[0], args[1] = args[0]+text+separator, args[1]+pattern+separator
		}
		if g.chance(80) {
			return args
		}
	}
	return []string{g.mutate(args[0]), args[1]}
}

// mutate returns s with one character removed, repeated or inserted.
func (g *Generator) mutate(s string) string {
	if s == null {
		return s
	}
	runes := []rune(s)
	at := g.between(0, len(runes))
	switch n := g.Rand.IntN(3); {
	case at < len(runes) && n == 0:
		return string(slices.Delete(runes, at, at+1))
	case at < len(runes) && n == 1:
		return string(slices.Insert(runes, at, runes[at]))
	}
	return string(slices.Insert(runes, at, pick(g, []rune(` 019-+.,:"\e`))))
}

// parsesText reports whether f takes a pattern or a template.
func (f *function) parsesText() bool {
	return argumentLists[f.name] != "" || slices.ContainsFunc(hintsFor(f), func(hint string) bool {
		return templateParts[strings.TrimPrefix(hint, "!")] != nil
	})
}
