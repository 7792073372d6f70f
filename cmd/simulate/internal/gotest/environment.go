package gotest

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
)

// environment holds the variables of -env, as NAME=VALUE.
type environment []string

// add parses NAME=VALUE, or takes the value of NAME from the caller. The last value of a name counts.
func (e *environment) add(text string) error {
	name, value, known := strings.Cut(text, "=")
	if !known {
		value, known = os.LookupEnv(name)
	}
	switch {
	case name == "":
		return errors.New("use NAME or NAME=VALUE")
	case name == "PWD":
		return errors.New("tests start in their package's folder, so PWD cannot be set")
	case !known:
		return fmt.Errorf("%s is not set here: export it, or use %[1]s=VALUE", name)
	}
	*e = slices.DeleteFunc(*e, func(v string) bool { return strings.HasPrefix(v, name+"=") })
	*e = append(*e, name+"="+value)
	return nil
}

// withheld returns those of the variables that the caller has and -env does not pass on.
func (e environment) withheld(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		_, set := os.LookupEnv(name)
		return !set || slices.ContainsFunc(e, func(v string) bool { return strings.HasPrefix(v, name+"=") })
	})
}
