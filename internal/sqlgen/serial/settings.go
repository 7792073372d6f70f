package serial

import (
	"fmt"
	"slices"
	"strings"
)

// Variable is a session variable that can change a value.
type Variable struct {
	Name, Default string
	Others        []string
}

// ValueVariables returns the variables in which the reference follows each transaction's session.
func ValueVariables() []Variable {
	return []Variable{
		{"timezone", "UTC", []string{"Asia/Tokyo", "America/New_York", "Asia/Kolkata"}},
		{"datestyle", "ISO, MDY", []string{"ISO, DMY"}},
		{"intervalstyle", "postgres", []string{"sql_standard", "iso_8601", "postgres_verbose"}},
		{"bytea_output", "hex", []string{"escape"}},
	}
}

// switchSettings returns the statements that change ValueVariables from one Txn.Settings to another.
func switchSettings(from, to []string) (script []string) {
	for _, v := range ValueVariables() {
		if set := v.statementIn(to); set != v.statementIn(from) {
			script = append(script, set)
		}
	}
	return script
}

func (v Variable) statementIn(settings []string) string {
	prefix := "SET " + v.Name + " = "
	if i := slices.IndexFunc(settings, func(set string) bool { return strings.HasPrefix(set, prefix) }); i >= 0 {
		return settings[i]
	}
	return fmt.Sprintf("%s'%s'", prefix, v.Default)
}
