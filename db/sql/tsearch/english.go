package tsearch

import (
	"slices"
	"strings"
	"unicode/utf8"
)

// stopWords is sorted.
var stopWords = strings.Fields(`a about above after again against all am an and any are as at be because been before being
	below between both but by can did do does doing don down during each few for from further had has have having he her
	here hers herself him himself his how i if in into is it its itself just me more most my myself no nor not now of off
	on once only or other our ours ourselves out over own s same she should so some such t than that the their theirs them
	themselves then there these they this those through to too under until up very was we were what when where which while
	who whom why will with you your yours yourself yourselves`)

func isStopWord(word string) bool {
	_, found := slices.BinarySearch(stopWords, word)
	return found
}

// The tables of the Porter2 stemming algorithm. Each step applies the longest suffix that matches.
var (
	irregularStems = map[string]string{
		"skis": "ski", "skies": "sky", "dying": "die", "lying": "lie", "tying": "tie", "idly": "idl", "gently": "gentl",
		"ugly": "ugli", "early": "earli", "only": "onli", "singly": "singl", "sky": "sky", "news": "news", "howe": "howe",
		"atlas": "atlas", "cosmos": "cosmos", "bias": "bias", "andes": "andes",
	}
	uninflected   = strings.Fields("inning outing canning herring earring proceed exceed succeed")
	step1Suffixes = map[string]string{"eed": "ee", "eedly": "ee", "ed": "", "edly": "", "ing": "", "ingly": ""}
	step2Suffixes = map[string]string{
		"tional": "tion", "enci": "ence", "anci": "ance", "abli": "able", "entli": "ent", "izer": "ize", "ization": "ize",
		"ational": "ate", "ation": "ate", "ator": "ate", "alism": "al", "aliti": "al", "alli": "al", "fulness": "ful",
		"ousli": "ous", "ousness": "ous", "iveness": "ive", "iviti": "ive", "biliti": "ble", "bli": "ble", "ogi": "og",
		"fulli": "ful", "lessli": "less", "li": "",
	}
	step3Suffixes = map[string]string{
		"tional": "tion", "ational": "ate", "alize": "al", "icate": "ic", "iciti": "ic", "ical": "ic", "ful": "", "ness": "", "ative": "",
	}
	step4Suffixes = map[string]string{
		"al": "", "ance": "", "ence": "", "er": "", "ic": "", "able": "", "ible": "", "ant": "", "ement": "", "ment": "",
		"ent": "", "ism": "", "ate": "", "iti": "", "ous": "", "ive": "", "ize": "", "ion": "",
	}
)

const vowels = "aeiouy"

func isVowel(c byte) bool { return strings.IndexByte(vowels, c) >= 0 }

// stem returns the Porter2 stem of a word in lower case.
func stem(w string) string {
	if s, ok := irregularStems[w]; ok {
		return s
	}
	if utf8.RuneCountInString(w) < 3 {
		return w
	}
	marked := []byte(w) // a y that is a consonant becomes Y
	for i, c := range marked {
		if c == 'y' && (i == 0 || isVowel(marked[i-1])) {
			marked[i] = 'Y'
		}
	}
	w = string(marked)
	r1 := regionAfter(w, 0)
	for _, prefix := range []string{"gener", "commun", "arsen"} {
		if strings.HasPrefix(w, prefix) {
			r1 = len(prefix)
		}
	}
	r2 := regionAfter(w, r1)
	if w = withoutPlural(w); !slices.Contains(uninflected, w) {
		w = withoutDerivation(withoutTense(w, r1), r1, r2)
	}
	return strings.ReplaceAll(w, "Y", "y")
}

// regionAfter returns the offset after the first consonant that follows a vowel, from an offset on.
func regionAfter(w string, from int) int {
	for i := from + 1; i < len(w); i++ {
		if isVowel(w[i-1]) && !isVowel(w[i]) {
			_, n := utf8.DecodeRuneInString(w[i:])
			return i + n
		}
	}
	return len(w)
}

// cutLongest splits a word before its longest suffix in a table. The suffix is "" if there is none.
func cutLongest(w string, table map[string]string) (base, suffix string) {
	for i := max(len(w)-len("ization"), 0); i < len(w); i++ {
		if _, ok := table[w[i:]]; ok {
			return w[:i], w[i:]
		}
	}
	return w, ""
}

func endsWithAny(w, letters string) bool {
	return w != "" && strings.IndexByte(letters, w[len(w)-1]) >= 0
}

func endsWithShortSyllable(w string) bool {
	_, size := utf8.DecodeLastRuneInString(w)
	vowel := len(w) - size - 1
	if vowel < 0 || !isVowel(w[vowel]) || endsWithAny(w, vowels) {
		return false
	}
	return vowel == 0 || !isVowel(w[vowel-1]) && !endsWithAny(w, "wxY")
}

// withoutPlural is step 1a.
func withoutPlural(w string) string {
	switch n := len(w); {
	case strings.HasSuffix(w, "sses"):
		return w[:n-2]
	case strings.HasSuffix(w, "ied"), strings.HasSuffix(w, "ies"):
		if utf8.RuneCountInString(w) > 4 {
			return w[:n-2]
		}
		return w[:n-3] + "ie"
	case w[n-1] == 's' && !endsWithAny(w[:n-1], "us") && strings.ContainsAny(w[:n-2], vowels):
		return w[:n-1]
	}
	return w
}

// withoutTense is steps 1b and 1c.
func withoutTense(w string, r1 int) string {
	switch base, suffix := cutLongest(w, step1Suffixes); {
	case step1Suffixes[suffix] != "":
		if len(base) >= r1 {
			w = base + step1Suffixes[suffix]
		}
	case suffix == "" || !strings.ContainsAny(base, vowels):
	case len(base) > 1 && endsWithAny(base, "bdfgmnprt") && base[len(base)-1] == base[len(base)-2]:
		w = base[:len(base)-1]
	case strings.HasSuffix(base, "at"), strings.HasSuffix(base, "bl"), strings.HasSuffix(base, "iz"), len(base) == r1 && endsWithShortSyllable(base):
		w = base + "e"
	default:
		w = base
	}
	if base := w[:len(w)-1]; endsWithAny(w, "yY") && utf8.RuneCountInString(base) > 1 && !endsWithAny(base, vowels) {
		return base + "i"
	}
	return w
}

// withoutDerivation is steps 2 to 5.
func withoutDerivation(w string, r1, r2 int) string {
	base, suffix := cutLongest(w, step2Suffixes)
	if len(base) >= r1 && (suffix != "ogi" || endsWithAny(base, "l")) && (suffix != "li" || endsWithAny(base, "cdeghkmnrt")) {
		w = base + step2Suffixes[suffix]
	}
	if base, suffix = cutLongest(w, step3Suffixes); len(base) >= r1 && (suffix != "ative" || len(base) >= r2) {
		w = base + step3Suffixes[suffix]
	}
	if base, suffix = cutLongest(w, step4Suffixes); len(base) >= r2 && (suffix != "ion" || endsWithAny(base, "st")) {
		w = base
	}
	switch base = w[:len(w)-1]; {
	case endsWithAny(w, "e") && (len(base) >= r2 || len(base) >= r1 && !endsWithShortSyllable(base)),
		strings.HasSuffix(w, "ll") && len(base) >= r2:
		return base
	}
	return w
}
