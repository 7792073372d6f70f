package settings

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"simulacrum/db/sql/search"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// invalidValue is the error of an applyFunc that has no message of its own. Its text is a hint.
type invalidValue string

func (e invalidValue) Error() string { return string(e) }

const errNotBoolean invalidValue = "Use on or off."

// explain turns the error of an applyFunc into the error for the client.
func (v *variable) explain(err error, text string) error {
	var hint invalidValue
	switch {
	case !errors.As(err, &hint):
		return err
	case hint == errNotBoolean:
		return sqlstate.New(sqlstate.InvalidParameterValue, "parameter %q requires a Boolean value", v.name)
	}
	return sqlstate.New(sqlstate.InvalidParameterValue, "invalid value for parameter %q: %q", v.name, text).WithHint("%s", string(hint))
}

func onOff(on bool) string {
	if on {
		return "on"
	}
	return "off"
}

func parseBool(text string) (bool, error) {
	d, err := types.ParseText(text, types.BoolType, nil)
	if err != nil {
		return false, errNotBoolean
	}
	return d == types.Bool(true), nil
}

// boolean, oneOf and size return an applyFunc. With a nil store it only validates.

func boolean(store func(*Session, bool)) applyFunc {
	return func(s *Session, text string) (string, error) {
		on, err := parseBool(text)
		if err == nil && store != nil {
			store(s, on)
		}
		return onOff(on), err
	}
}

func oneOf(store func(*Session, string), allowed ...string) applyFunc {
	return func(s *Session, text string) (string, error) {
		if text = strings.ToLower(text); !slices.Contains(allowed, text) {
			return "", invalidValue("Available values: " + strings.Join(allowed, ", ") + ".")
		}
		if store != nil {
			store(s, text)
		}
		return text, nil
	}
}

func checkInteger(low, high int64) applyFunc {
	return func(_ *Session, text string) (string, error) {
		n, err := strconv.ParseInt(strings.TrimSpace(text), 10, 64)
		if err != nil || n < low || n > high {
			return "", invalidValue(fmt.Sprintf("The value must be an integer from %d to %d.", low, high))
		}
		return strconv.FormatInt(n, 10), nil
	}
}

func size(defaultUnit, least int64, store func(*Session, int64)) applyFunc {
	return func(s *Session, text string) (string, error) {
		n, ok := parseQuantity(text, sizeUnits, defaultUnit)
		if !ok || n < least {
			return "", invalidValue(fmt.Sprintf("The value must be a size of at least %dkB. Valid units are B, kB, MB and GB.", least>>10))
		}
		if store != nil {
			store(s, n)
		}
		return text, nil
	}
}

func checkNumber(_ *Session, text string) (string, error) {
	if f, err := strconv.ParseFloat(text, 64); err != nil || !(f >= 0) {
		return "", invalidValue("The value must be a number that is not negative.")
	}
	return text, nil
}

func checkFraction(_ *Session, text string) (string, error) {
	f, err := strconv.ParseFloat(text, 64)
	if err != nil || !(f >= 0 && f <= 1) {
		return "", invalidValue("The value must be a number from 0 to 1.")
	}
	return strconv.FormatFloat(f, 'g', -1, 64), nil
}

type unit struct {
	name string
	size int64
}

// A unit is listed before those that are its suffixes.
var (
	timeUnits = []unit{{"ms", 1e6}, {"us", 1e3}, {"d", 24 * 3600e9}, {"h", 3600e9}, {"min", 60e9}, {"s", 1e9}}
	sizeUnits = []unit{{"KiB", 1 << 10}, {"MiB", 1 << 20}, {"GiB", 1 << 30}, {"kB", 1 << 10}, {"KB", 1 << 10}, {"MB", 1 << 20}, {"GB", 1 << 30}, {"B", 1}}
)

// parseQuantity parses a number that is not negative, followed by an optional unit.
func parseQuantity(text string, units []unit, scale int64) (int64, bool) {
	text = strings.TrimSpace(text)
	for _, u := range units {
		if number, ok := strings.CutSuffix(text, u.name); ok {
			text, scale = strings.TrimSpace(number), u.size
			break
		}
	}
	f, err := strconv.ParseFloat(text, 64)
	f = math.Round(f * float64(scale))
	if err != nil || !(f >= 0 && f <= 1<<61) {
		return 0, false
	}
	return int64(f), true
}

// parseDuration accepts PostgreSQL's units ("5s"), Go's form ("5m30s") and intervals ("1 minute").
func parseDuration(text string, defaultUnit time.Duration) (time.Duration, bool) {
	if n, ok := parseQuantity(text, timeUnits, int64(defaultUnit)); ok {
		return time.Duration(n), true
	}
	if d, err := time.ParseDuration(text); err == nil {
		return d, d >= 0 && d <= 1<<61
	}
	d, err := types.ParseText(text, types.IntervalType, nil)
	if err != nil || !strings.ContainsAny(text, ": ") {
		return 0, false
	}
	iv := d.(types.Interval)
	ok := iv.Months == 0 && iv.Days >= 0 && iv.Days < 1<<14 && iv.Micros >= 0 && iv.Micros < 1<<50
	return time.Duration(iv.Micros+int64(iv.Days)*types.DayMicros) * time.Microsecond, ok
}

func duration(field func(*Session) *time.Duration) applyFunc {
	return func(s *Session, text string) (string, error) {
		d, ok := parseDuration(text, time.Millisecond)
		if !ok {
			return "", invalidValue("Valid units are us, ms, s, min, h and d. The default unit is ms.")
		}
		*field(s) = d
		return formatTimeout(d, false), nil
	}
}

// formatTimeout prints milliseconds like CockroachDB, or the largest exact unit like PostgreSQL.
func formatTimeout(d time.Duration, postgres bool) string {
	ms := strconv.FormatInt(d.Milliseconds(), 10)
	if !postgres || d == 0 {
		return ms
	}
	for _, u := range timeUnits[2:] {
		if int64(d)%u.size == 0 {
			return strconv.FormatInt(int64(d)/u.size, 10) + u.name
		}
	}
	return ms + "ms"
}

func applyFloatDigits(s *Session, text string) (string, error) {
	n, err := strconv.Atoi(text)
	if err != nil || n < -15 || n > 3 {
		return "", sqlstate.New(sqlstate.InvalidParameterValue, "%s is outside the valid range for parameter \"extra_float_digits\" (-15 .. 3)", text)
	}
	s.Eval.ExtraFloat = n
	return strconv.Itoa(n), nil
}

func applySeverity(s *Session, text string) (string, error) {
	switch strings.ToLower(text) { // synonyms that PostgreSQL accepts
	case "debug":
		text = "debug2"
	case "info":
		text = "notice"
	}
	return oneOf(func(s *Session, v string) { s.minSeverity = slices.Index(severities, v) }, severities...)(s, text)
}

func applyOnlyOn(_ *Session, text string) (string, error) {
	if on, err := parseBool(text); err != nil || !on {
		return "", invalidValue("Only on is supported.")
	}
	return "on", nil
}

// applyEncoding ignores case and everything but letters and digits in the name, as PostgreSQL does.
func applyEncoding(_ *Session, text string) (string, error) {
	name := strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= '0' && r <= '9' {
			return r
		}
		return -1
	}, strings.ToLower(text))
	switch name {
	case "utf8", "unicode":
		return "UTF8", nil
	case "sqlascii": // asks for no conversion
		return "SQL_ASCII", nil
	}
	return "", sqlstate.New(sqlstate.FeatureNotSupported, "unimplemented client encoding: %q", text)
}

// applyDateStyle sets the order of a date's fields. A value that names no order keeps the current
// one, as in PostgreSQL.
func applyDateStyle(s *Session, text string) (string, error) {
	order := ""
	for part := range strings.SplitSeq(strings.ToUpper(text), ",") {
		switch part = strings.TrimSpace(part); part {
		case "ISO", "":
		case "MDY", "DMY", "YMD":
			if order != "" && order != part {
				return "", invalidValue("Name only one of MDY, DMY and YMD.")
			}
			order = part
		default:
			return "", invalidValue("The style must be ISO, and the order MDY, DMY or YMD.")
		}
	}
	if order != "" {
		s.Eval.DateStyle = "ISO, " + order
	}
	return s.Eval.DateStyle, nil
}

func applyTimeZone(s *Session, text string) (string, error) {
	name := text
	if strings.EqualFold(name, "local") || strings.EqualFold(name, "default") {
		name = "UTC"
	}
	zone := types.SessionZone(name, s.Eval.Postgres)
	if zone == nil {
		return "", sqlstate.New(sqlstate.InvalidParameterValue, "invalid value for parameter \"TimeZone\": %q", text)
	}
	s.Eval.Location = zone
	return zone.Name, nil
}

// applySearchPath sets the search path from a list of identifiers.
func applySearchPath(s *Session, text string) (string, error) {
	path := tree.SplitNames(text)
	s.Schema.SearchPath = path
	s.Eval.SearchPath = slices.DeleteFunc(slices.Clone(path), func(name string) bool { return name == "$user" })
	return text, nil
}

func applyAlternative(s *Session, text string) (string, error) {
	n, err := strconv.ParseUint(text, 10, 31)
	if err != nil {
		return "", invalidValue("The value must be the number of a plan, or 0 for the cheapest one.")
	}
	s.Planner.Alternative = int(n)
	return text, nil
}

func applyCostSeed(s *Session, text string) (string, error) {
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		return "", invalidValue("The value must be an integer that is not negative.")
	}
	s.Planner.Seed = n
	return text, nil
}

func applyRulesOff(s *Session, text string) (string, error) {
	var off map[string]bool
	var known []string
	for rule := range strings.SplitSeq(text, ",") {
		if rule = strings.TrimSpace(rule); rule == "" {
			continue
		}
		if off == nil {
			off, known = map[string]bool{}, search.AllRules()
		}
		if !slices.Contains(known, rule) {
			return "", invalidValue("There is no rule " + rule + ". SHOW optimizer_rules lists them.")
		}
		off[rule] = true
	}
	s.Planner.Off = off
	return text, nil
}
