package program

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"simulacrum/simtest/spec"
)

// drawableKeys are the keys of a program that partsDrawer takes from the scenario of each run.
var drawableKeys = []string{"args", "env", "files", "constants", "versions"}

// checkChoices returns an error if an option of [vary.choices] sets a key that all runs of a system
// share. The option would have no effect, although the stored run would record it.
func checkChoices(sc *spec.Scenario, programs []*Program) error {
	shared := [][]string{{"client"}}
	for f := range reflect.TypeFor[Checks]().Fields() {
		shared = append(shared, []string{"checks", tomlKey(f)})
	}
	for f := range reflect.TypeFor[Program]().Fields() {
		// An option replaces the whole list of [[program]], so it has to repeat the keys that are set.
		isRepeated := slices.ContainsFunc(programs, func(p *Program) bool {
			return p.Name != "" && !reflect.ValueOf(*p).FieldByIndex(f.Index).IsZero()
		})
		if f.IsExported() && !isRepeated && !slices.Contains(drawableKeys, tomlKey(f)) {
			shared = append(shared, []string{"program", tomlKey(f)})
		}
	}
	for _, key := range shared {
		if choice := sc.ChoiceOf(key...); choice != "" {
			return fmt.Errorf("vary.choices.%s sets %s, which is the same for all seeds: write a scenario for each value, or vary only a program's %s",
				choice, strings.Join(key, "."), strings.Join(drawableKeys, ", "))
		}
	}
	return nil
}

func tomlKey(f reflect.StructField) string {
	key, _, _ := strings.Cut(f.Tag.Get("toml"), ",")
	return key
}
