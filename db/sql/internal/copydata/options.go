package copydata

import (
	"slices"
	"strings"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// Format is what the options of COPY say.
type Format struct {
	Binary, CSV          bool
	Header               bool // the first line has names
	Delimiter            byte
	Null                 string
	Quote, Escape        byte // of CSV
	ForceQuote, ForceAll bool // quote some or all values that are not NULL
	MatchHeader          bool // the names in the first line must be those of the columns
	Freeze               bool

	// forced lists the columns of FORCE_QUOTE, FORCE_NOT_NULL and FORCE_NULL.
	forced [numForced][]string
	// columns is set by Bind.
	columns []column
}

// The options that apply to a list of columns.
const (
	forceQuote = iota
	forceNotNull
	forceNull
	numForced
)

var forcedNames = [numForced]string{"force_quote", "force_not_null", "force_null"}

// column is a transferred column and the options that name it.
type column struct {
	name   string
	forced [numForced]bool
}

// Bind passes the format the names of the transferred columns and the direction, and checks the options
// that depend on them.
func (f *Format) Bind(names []string, output bool) error {
	switch {
	case output && f.MatchHeader:
		return sqlstate.New(sqlstate.FeatureNotSupported, "cannot use \"match\" with HEADER in COPY TO")
	case output && (f.forced[forceNotNull] != nil || f.forced[forceNull] != nil):
		return sqlstate.New(sqlstate.FeatureNotSupported, "COPY force_not_null and force_null are available only with COPY FROM")
	case !output && (f.ForceAll || f.ForceQuote):
		return sqlstate.New(sqlstate.FeatureNotSupported, "COPY force_quote is available only with COPY TO")
	}
	columns := make([]column, len(names))
	for i, name := range names {
		columns[i].name = name
	}
	for option, list := range f.forced {
		for _, name := range list {
			i := slices.Index(names, name)
			if i < 0 {
				return sqlstate.New(sqlstate.InvalidColumnReference, "%s column %q not referenced by COPY", strings.ToUpper(forcedNames[option]), name)
			}
			columns[i].forced[option] = true
		}
	}
	f.columns = columns
	return nil
}

// forces reports whether an option names column i.
func (f *Format) forces(option, i int) bool {
	return i < len(f.columns) && f.columns[i].forced[option]
}

// ParseOptions reads the options of COPY, in the new and the old syntax alike.
func ParseOptions(options []tree.Option) (*Format, error) {
	f := &Format{Delimiter: '\t', Null: `\N`, Quote: '"'}
	said := map[string]string{}
	for _, o := range options {
		name := strings.ToLower(o.Name)
		if _, twice := said[name]; twice {
			return nil, sqlstate.New(sqlstate.SyntaxError, "conflicting or redundant options")
		}
		said[name] = o.Value
	}
	switch format := strings.ToLower(said["format"]); format {
	case "", "text":
	case "csv":
		f.CSV, f.Delimiter, f.Null = true, ',', ""
	case "binary":
		f.Binary = true
	default:
		return nil, sqlstate.New(sqlstate.InvalidParameterValue, "COPY format %q not recognized", format)
	}
	for _, o := range options {
		if err := f.set(strings.ToLower(o.Name), o.Value); err != nil {
			return nil, err
		}
	}
	if f.Escape == 0 {
		f.Escape = f.Quote
	}
	return f, f.check(said)
}

func (f *Format) set(name, value string) (err error) {
	one := func(into *byte) error {
		if len(value) != 1 {
			return sqlstate.New(sqlstate.FeatureNotSupported, "COPY %s must be a single one-byte character", name)
		}
		*into = value[0]
		return nil
	}
	switch name {
	case "format":
	case "freeze":
		f.Freeze = !slices.Contains([]string{"false", "off", "0"}, strings.ToLower(value))
	case "header":
		switch strings.ToLower(value) {
		case "match":
			f.Header, f.MatchHeader = true, true
		case "", "true", "on", "1":
			f.Header = true
		case "false", "off", "0":
		default:
			return sqlstate.New(sqlstate.SyntaxError, "header requires a Boolean value or \"match\"")
		}
	case "delimiter", "destination":
		return one(&f.Delimiter)
	case "null":
		f.Null = value
	case "quote":
		return one(&f.Quote)
	case "escape":
		return one(&f.Escape)
	case "force_quote", "force_not_null", "force_null":
		if name == "force_quote" && value == "*" {
			f.ForceAll = true
			break
		}
		if value == "" || value == "*" {
			return sqlstate.New(sqlstate.InvalidParameterValue, "argument to option %q must be a list of column names", name)
		}
		f.forced[slices.Index(forcedNames[:], name)] = strings.Split(value, ",")
		f.ForceQuote = f.ForceQuote || name == "force_quote"
	case "encoding":
		if v := strings.ToLower(strings.ReplaceAll(value, "-", "")); v != "utf8" && v != "unicode" && v != "sql_ascii" {
			return sqlstate.New(sqlstate.FeatureNotSupported, "encoding %q is not supported", value).WithHint("Convert the data to UTF-8.")
		}
	default:
		return sqlstate.New(sqlstate.SyntaxError, "option %q not recognized", name)
	}
	return nil
}

func (f *Format) check(said map[string]string) error {
	_, quote := said["quote"]
	_, escape := said["escape"]
	switch {
	case f.Binary && (said["delimiter"] != "" || said["null"] != ""):
		return sqlstate.New(sqlstate.SyntaxError, "cannot specify DELIMITER or NULL in BINARY mode")
	case f.Binary && f.Header:
		return sqlstate.New(sqlstate.FeatureNotSupported, "cannot specify HEADER in BINARY mode")
	case !f.CSV && (quote || escape || f.ForceAll || len(slices.Concat(f.forced[:]...)) > 0):
		return sqlstate.New(sqlstate.FeatureNotSupported, "COPY quote, escape and the force options are available only in CSV mode")
	case f.Delimiter == '\n' || f.Delimiter == '\r':
		return sqlstate.New(sqlstate.InvalidParameterValue, "COPY delimiter cannot be newline or carriage return")
	case strings.ContainsAny(f.Null, "\r\n"):
		return sqlstate.New(sqlstate.InvalidParameterValue, "COPY null representation cannot use newline or carriage return")
	case !f.CSV && strings.IndexByte(`\.abcdefghijklmnopqrstuvwxyz0123456789`, f.Delimiter) >= 0:
		return sqlstate.New(sqlstate.InvalidParameterValue, "COPY delimiter cannot be %q", string(f.Delimiter))
	case f.CSV && f.Delimiter == f.Quote:
		return sqlstate.New(sqlstate.InvalidParameterValue, "COPY delimiter and quote must be different")
	case strings.IndexByte(f.Null, f.Delimiter) >= 0 || f.CSV && strings.IndexByte(f.Null, f.Quote) >= 0:
		return sqlstate.New(sqlstate.FeatureNotSupported, "COPY delimiter and quote characters must not appear in the NULL specification")
	}
	return nil
}
