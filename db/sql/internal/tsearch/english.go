package tsearch

import (
	"slices"
	"strings"

	"github.com/blevesearch/snowballstem"
	"github.com/blevesearch/snowballstem/english"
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

// stem returns the stem of a word in lower case. Like the stemmer of PostgreSQL 15, the library is
// generated from Snowball's definition of the algorithm.
func stem(word string) string {
	state := snowballstem.NewEnv(word)
	english.Stem(state)
	return state.Current()
}
