package builtins

import (
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

func addUnaccent(b *tables) {
	spellings := map[rune]string{}
	for _, s := range asciiSpellings {
		for _, r := range s.characters {
			spellings[r] = s.ascii
		}
	}
	unaccent := func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
		var out textBuilder
		for _, r := range text(a[len(a)-1]) {
			if s, ok := spellings[r]; ok {
				out.write(s)
			} else {
				out.write(withoutMarks(r))
			}
		}
		return out.result()
	}
	b.register(scalar.Stable, []def{{"unaccent(text) text", unaccent}, {"unaccent(regdictionary, text) text", unaccent}})
}

func withoutMarks(r rune) string {
	if r <= unicode.MaxASCII || !slices.ContainsFunc(decomposedRunes, func(span [2]rune) bool { return span[0] <= r && r <= span[1] }) {
		return string(r)
	}
	return strings.Map(func(r rune) rune {
		if unicode.In(r, unicode.Mn, unicode.Me) {
			return -1
		}
		return r
	}, norm.NFKD.String(string(r)))
}

// decomposedRunes are the spans in which PostgreSQL 15 replaces a character by its decomposition
// without marks. It leaves other scripts alone.
var decomposedRunes = [][2]rune{
	{0xc0, 0x1e1}, {0x1e6, 0x1ed}, {0x1f0, 0x1fb}, {0x200, 0x233}, {0x300, 0x362}, {0x386, 0x386}, {0x388, 0x3ce},
	{0x401, 0x401}, {0x451, 0x451}, {0x1e00, 0x1e99}, {0x1ea0, 0x1f70}, {0x1f72, 0x1f72}, {0x1f74, 0x1f74},
	{0x1f76, 0x1f76}, {0x1f78, 0x1f78}, {0x1f7a, 0x1f7a}, {0x1f7c, 0x1f7c}, {0x1f80, 0x1fba}, {0x1fbc, 0x1fbc},
	{0x1fc2, 0x1fc8}, {0x1fca, 0x1fca}, {0x1fcc, 0x1fcc}, {0x1fd0, 0x1fd2}, {0x1fd6, 0x1fda}, {0x1fe0, 0x1fe2},
	{0x1fe4, 0x1fea}, {0x1fec, 0x1fec}, {0x1ff2, 0x1ff8}, {0x1ffa, 0x1ffa}, {0x1ffc, 0x1ffc}, {0x2024, 0x2026},
	{0x203c, 0x203c}, {0x2047, 0x2049}, {0x20dd, 0x20e0}, {0x20e2, 0x20e4}, {0x2100, 0x2106}, {0x2109, 0x210e},
	{0x2110, 0x211d}, {0x2121, 0x2121}, {0x2124, 0x2124}, {0x2128, 0x2128}, {0x212c, 0x2134}, {0x2139, 0x213b},
	{0x2145, 0x217f}, {0x2474, 0x24b5}, {0x2a74, 0x2a76}, {0x3371, 0x3377}, {0x337a, 0x337a}, {0x3380, 0x3381},
	{0x3383, 0x338b}, {0x338e, 0x3394}, {0x3399, 0x339a}, {0x339c, 0x339e}, {0x33a9, 0x33ad}, {0x33b0, 0x33b1},
	{0x33b3, 0x33b5}, {0x33b7, 0x33bb}, {0x33bd, 0x33bf}, {0x33c2, 0x33dd}, {0xfb00, 0xfb06}, {0xfe10, 0xfe16},
	{0xfe19, 0xfe19}, {0xfe30, 0xfe30}, {0xfe35, 0xfe38}, {0xfe47, 0xfe48}, {0xfe50, 0xfe6b}, {0xff01, 0xff5e},
	{0x1f100, 0x1f129},
}

// asciiSpellings are the replacements that decomposition does not give. PostgreSQL takes them from
// the Latin-ASCII transliteration of Unicode's CLDR.
var asciiSpellings = []struct{ ascii, characters string }{
	{"!", "¡"}, {"\"", "ʺ“”‟″〝〞"}, {"'", "ʹʻʼʽˈ‘’‛′"}, {"'n", "ŉ"}, {"((", "⦅｟"}, {"(C)", "©"}, {"(P)", "℗"},
	{"(R)", "®"}, {"))", "⦆｠"}, {"*", "×⁎"}, {"+", "˖"}, {"+/-", "±"}, {",", "‚、︑﹑､"}, {",,", "„"},
	{"-", "\u00ad˗‐‑‒–—―−︱︲﹘"}, {"->", "￫"}, {".", "。︒｡"}, {"/", "÷⁄∕"}, {"0", "〇"}, {"0/3", "↉"}, {"1/", "⅟"},
	{"1/10", "⅒"}, {"1/2", "½"}, {"1/3", "⅓"}, {"1/4", "¼"}, {"1/5", "⅕"}, {"1/6", "⅙"}, {"1/7", "⅐"},
	{"1/8", "⅛"}, {"1/9", "⅑"}, {"2/3", "⅔"}, {"2/5", "⅖"}, {"3/4", "¾"}, {"3/5", "⅗"}, {"3/8", "⅜"},
	{"4/5", "⅘"}, {"5/6", "⅚"}, {"5/8", "⅝"}, {"7/8", "⅞"}, {":", "ː"}, {"<", "˂‹〈︿"}, {"<-", "￩"},
	{"<<", "«≪《︽"}, {">", "˃›〉﹀"}, {">>", "»≫》︾"}, {"?", "¿"}, {"A", "Ⱥᴀ"}, {"A/m", "㏟"}, {"AA", "Ꜳ"},
	{"AE", "Æᴁ"}, {"AO", "Ꜵ"}, {"AU", "Ꜷ"}, {"AV", "ꜸꜺ"}, {"AY", "Ꜽ"}, {"B", "ƁƂɃʙᴃ"}, {"C", "ƇȻᴄꞒ"},
	{"C/kg", "㏆"}, {"CE", "₠"}, {"Cr", "₢"}, {"D", "ÐĐƉƊƋᴅᴆꝹ"}, {"E", "ƐɆᴇ"}, {"F", "ƑꜰꝻ"}, {"Fr.", "₣"},
	{"G", "ƓǤɢʛꞠ"}, {"H", "ĦʜⱧꞪ"}, {"I", "ƖƗɪᵻ"}, {"J", "Ɉᴊ"}, {"K", "ƘᴋⱩꝀꝂꝄꞢ"}, {"L", "ĿŁȽʟᴌⱠⱢꝆꝈ"}, {"L.", "₤"},
	{"LL", "Ỻ"}, {"M", "ᴍⱮ"}, {"N", "ŊƝɴꞐꞤ"}, {"O", "ØᴏꝊꝌ"}, {"OE", "Œɶ"}, {"OI", "Ƣ"}, {"OO", "Ꝏ"},
	{"P", "Ƥᴘ℘ⱣꝐꝒꝔ"}, {"Pts", "₧"}, {"Q", "ꝖꝘ"}, {"R", "ɌʀⱤꝶꞦ"}, {"Rs", "₹"}, {"Rx", "℞"}, {"S", "ⱾꜱꞨ"},
	{"SS", "ẞ"}, {"T", "ŦƬƮȾᴛꞆ"}, {"TH", "ÞꝤꝦ"}, {"TL", "₺"}, {"U", "Ʉᴜᵾ"}, {"V", "ƲᴠỼꝞ"}, {"V/m", "㏞"},
	{"VY", "Ꝡ"}, {"W", "ᴡⱲ"}, {"Y", "ƳɎʏỾ"}, {"Z", "ƵȤᴢⱫⱿ"}, {"[", "⁅〔〘〚︹﹝"}, {"\\", "∖"}, {"]", "⁆〕〙〛︺﹞"},
	{"^", "˄ˆ"}, {"`", "ˋ"}, {"a", "ᶏẚⱥ"}, {"aa", "ꜳ"}, {"ae", "æ"}, {"ao", "ꜵ"}, {"au", "ꜷ"}, {"av", "ꜹꜻ"},
	{"ay", "ꜽ"}, {"b", "ƀƃɓᵬᶀ"}, {"c", "ƈȼɕꞓ"}, {"d", "ðđƌȡɖɗᵭᶁᶑꝱꝺ"}, {"db", "ȸ"}, {"dz", "ʣʥ"}, {"e", "ɇɛᶒᶓⱸ"},
	{"f", "ƒᵮᶂꝼ"}, {"g", "ǥɠɡᶃꞡ"}, {"h", "ħɦɧⱨ"}, {"hv", "ƕ"}, {"i", "ıɨᶖ"}, {"j", "ȷɉɟʝ"}, {"k", "ƙᶄⱪꝁꝃꝅꞣ"},
	{"l", "ŀłƚȴɫɬɭᶅⱡꝇꝉꝲ"}, {"ll", "ỻ"}, {"ls", "ʪ"}, {"lz", "ʫ"}, {"m", "ɱᵯᶆꝳ"}, {"m/s", "㎧"},
	{"n", "ŋƞȵɲɳᵰᶇꝴꞑꞥ"}, {"o", "øⱺꝋꝍ"}, {"oe", "œ"}, {"oi", "ƣ"}, {"oo", "ꝏ"}, {"p", "ƥᵱᵽᶈꝑꝓꝕ"}, {"pH", "㏗"},
	{"q", "ĸʠꝗꝙ"}, {"qp", "ȹ"}, {"r", "ɍɼɽɾᵲᵳᶉꝵꞧ"}, {"rad/s", "㎮"}, {"s", "ȿʂᵴᶊẜẝꞩ"}, {"ss", "ß"},
	{"t", "ŧƫƭȶʈᵵⱦꝷꞇ"}, {"th", "þᵺꝥꝧ"}, {"ts", "ʦ"}, {"u", "ʉᶙ"}, {"ue", "ᵫ"}, {"v", "ʋᶌỽⱱⱴꝟ"}, {"vy", "ꝡ"},
	{"w", "ⱳ"}, {"x", "ᶍℌ"}, {"y", "ƴɏỿ"}, {"z", "ƶȥɀʐʑᵶᶎⱬ"}, {"|", "∣"}, {"||", "‖∥"}, {"~", "˜"},
}
