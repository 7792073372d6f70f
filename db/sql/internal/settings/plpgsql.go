package settings

import (
	"slices"
	"strings"

	"simulacrum/db/sql/sqlstate"
)

// plpgsqlChecks validate the variables that PL/pgSQL reads. They are stored like custom variables, whose
// values are free, so a mistyped value would otherwise turn a check off unnoticed.
var plpgsqlChecks = map[string]applyFunc{
	"plpgsql.check_asserts":       boolean(nil),
	"plpgsql.print_strict_params": boolean(nil),
	"plpgsql.variable_conflict":   oneOf(nil, "error", "use_variable", "use_column"),
	"plpgsql.extra_errors":        parseExtraChecks,
	"plpgsql.extra_warnings":      parseExtraChecks,
}

// warnIfInvalid warns of an invalid value of such a variable. An error would lock out the roles and
// databases that have stored one as their default.
func (s *Session) warnIfInvalid(v *variable, text string) {
	if _, err := plpgsqlChecks[v.name](s, text); err != nil {
		s.Send(sqlstate.As(v.explain(err, text)))
	}
}

// parseExtraChecks accepts "all", "none", or a list of checks.
func parseExtraChecks(_ *Session, text string) (string, error) {
	list := strings.ToLower(text)
	if list == "all" || list == "none" || strings.TrimSpace(list) == "" {
		return text, nil
	}
	known := []string{"shadowed_variables", "strict_multi_assignment", "too_many_rows"}
	for name := range strings.SplitSeq(list, ",") {
		if !slices.Contains(known, strings.TrimSpace(name)) {
			return "", invalidValue("Use all, none, or a list of " + strings.Join(known, ", ") + ".")
		}
	}
	return text, nil
}
