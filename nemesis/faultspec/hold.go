package faultspec

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// The default and the maximum of HoldSpec.Limit.
const (
	DefaultHold = 2 * time.Second
	MaxHold     = time.Minute
)

// HoldSpec is the place and the length of the action Hold:
//
//	hold connections [alone] [for [exactly] TIME] [PLACE [again | then PLACE]]
type HoldSpec struct {
	// Limit is how long a connection waits for another to commit on its rows. Zero selects DefaultHold.
	Limit time.Duration
	// Statement, Commit and Response are those of a HoldPlace. Without a statement, all places between
	// a read and a write take turns.
	Statement string
	Commit    bool
	Response  bool
	// Exactly makes a hold last for Limit, whatever other connections do.
	Exactly bool
	// Alone stops the other connections too, and then lets them continue one at a time, so that none
	// overtakes. It distinguishes a delay from a race.
	Alone bool
	// Again holds a connection only if its transaction has run the statement before. A transfer may
	// update both accounts with one statement, and can deadlock only between the two.
	Again bool
	// Then makes a pair of holds. The first lasts until another connection arrives at this place. That
	// one is held until the first has ended its transaction.
	Then HoldPlace
}

// HoldPlace is a step before which a connection is held:
//
//	before [response to] [commit of] "STATEMENT"
type HoldPlace struct {
	// Statement is compared without its literals.
	Statement string
	// Commit selects the commit of a transaction whose last write or lock is the statement.
	Commit bool
	// Response selects the response to the statement or the commit, which has taken effect by then.
	Response bool
}

// Place returns the place of the first hold.
func (h HoldSpec) Place() HoldPlace { return HoldPlace{h.Statement, h.Commit, h.Response} }

func (p HoldPlace) clause() string {
	text := " before "
	if p.Response {
		text += "response to "
	}
	if p.Commit {
		text += "commit of "
	}
	return text + strconv.Quote(p.Statement)
}

// clauses returns the text that follows the action.
func (h HoldSpec) clauses() (text string) {
	if h.Alone {
		text = " alone"
	}
	if h.Exactly {
		text += " for exactly " + cmp.Or(h.Limit, DefaultHold).String()
	} else if h.Limit != 0 {
		text += " for " + h.Limit.String()
	}
	if h.Place() != (HoldPlace{}) {
		text += h.Place().clause()
	}
	if h.Again {
		text += " again"
	}
	if h.Then != (HoldPlace{}) {
		text += " then" + h.Then.clause()
	}
	return text
}

const placePattern = `\s+before\s+(response\s+to\s+)?(commit\s+of\s+)?("(?:[^"\\]|\\.)*")`

var holdPattern = regexp.MustCompile(`^hold\s+connections(\s+alone)?(?:\s+for\s+(exactly\s+)?(\S+))?(?:` + placePattern + `(?:(\s+again)|\s+then` + placePattern + `)?)?(\s.*)?$`)

// parseHold parses the submatches of holdPattern.
func parseHold(m []string) (f Spec, err error) {
	first, firstOK := parsePlace(m[4:7])
	second, secondOK := parsePlace(m[8:11])
	if !firstOK || !secondOK {
		return f, fmt.Errorf("%q: before must be followed by a statement in double quotes, with backslashes doubled", m[0])
	}
	f.Action = Hold
	f.Hold = HoldSpec{Alone: m[1] != "", Exactly: m[2] != "", Again: m[7] != "", Statement: first.Statement, Commit: first.Commit, Response: first.Response, Then: second}
	if second.Statement != "" && (f.Hold.Alone || f.Hold.Exactly) {
		return f, fmt.Errorf("%q: each hold of a pair ends the other, so remove alone and exactly", m[0])
	}
	if f.Hold.Again && first.Commit {
		return f, fmt.Errorf("%q: a transaction commits only once, so remove again", m[0])
	}
	if m[3] != "" {
		if f.Hold.Limit, err = time.ParseDuration(m[3]); err != nil || f.Hold.Limit <= 0 || f.Hold.Limit > MaxHold {
			return f, fmt.Errorf("%q: a hold lasts for a positive time of at most %v, such as 2s", m[0], MaxHold)
		}
	}
	if f.Filter, err = parseFilter(m[11]); err != nil {
		return f, fmt.Errorf(`%q: write hold connections [alone] [for [exactly] TIME] [PLACE [again | then PLACE]] [without ddl] [matching "REGEXP"] [except "REGEXP"], `+
			`with valid expressions; a PLACE is before [response to] [commit of] "STATEMENT"`, m[0])
	}
	return f, nil
}

// parsePlace parses the submatches of placePattern, which are empty if the place is omitted.
func parsePlace(m []string) (p HoldPlace, ok bool) {
	if m[2] == "" {
		return p, true
	}
	statement, err := strconv.Unquote(m[2])
	return HoldPlace{Statement: statement, Commit: m[1] != "", Response: m[0] != ""}, err == nil && strings.TrimSpace(statement) != ""
}
