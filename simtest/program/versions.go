package program

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"golang.org/x/mod/semver"

	"simulacrum/simtest/spec"
)

// VersionSettings are added to a program whose version is at least Since and less than Before. One of
// the two may be omitted.
type VersionSettings struct {
	Since     string            `toml:"since,omitempty"`
	Before    string            `toml:"before,omitempty"`
	Args      []string          `toml:"args,omitempty"`
	Env       []string          `toml:"env,omitempty"`
	Constants map[string]Values `toml:"constants,omitempty"`
}

// includes reports whether the settings apply to a version.
func (v VersionSettings) includes(version string) bool {
	reaches := func(bound string) bool { return semver.Compare(version, lowestVersion(bound)) >= 0 }
	return (v.Since == "" || reaches(v.Since)) && (v.Before == "" || !reaches(v.Before))
}

// lowestVersion returns the first version that reaches a bound. A bound without a patch number, such
// as v3.6, includes the prereleases of v3.6.0.
func lowestVersion(bound string) string {
	if isExact(bound) {
		return bound
	}
	return semver.Canonical(bound) + "-0"
}

// isExact reports whether a version always names the same source.
func isExact(version string) bool {
	return semver.IsValid(version) && semver.Canonical(version)+semver.Build(version) == version
}

// version returns the version of the program's library, or else of its package, or "".
func (p *Program) version() string {
	_, version, _ := strings.Cut(cmp.Or(p.Library, p.Package), "@")
	return version
}

// withUpgrades returns the program, followed by a copy for each of its upgrades.
func (p *Program) withUpgrades() []*Program {
	all := []*Program{p}
	for _, upgrade := range p.Upgrades {
		later := *p
		later.Cover = false // a profile can describe only one version of a file
		later.Module, later.Package = "", upgrade
		if strings.HasSuffix(upgrade, ".wasm") {
			later.Module, later.Package = upgrade, ""
		}
		all = append(all, &later)
	}
	return all
}

// withVersionSettings returns a copy of the program into which the Versions that apply are merged.
func (p *Program) withVersionSettings() *Program {
	merged := *p
	merged.Versions = nil
	merged.Constants = map[string]Values{}
	maps.Copy(merged.Constants, p.Constants)
	for _, v := range p.Versions {
		if v.includes(p.version()) {
			merged.Args = slices.Concat(merged.Args, v.Args)
			merged.Env = slices.Concat(merged.Env, v.Env)
			maps.Copy(merged.Constants, v.Constants)
		}
	}
	return &merged
}

// checkVersions checks Library and Versions.
func (p *Program) checkVersions() error {
	for _, each := range p.withUpgrades() {
		switch {
		case p.Library != "" && each.Module != "":
			return fmt.Errorf("library: %s is compiled already: name its package instead", each.Module)
		case isExact(each.version()):
		case p.Library != "":
			return fmt.Errorf(`library = %q: write a module with its exact version, such as "github.com/hashicorp/raft@v1.7.3"`, p.Library)
		case len(p.Versions) > 0:
			return fmt.Errorf("versions: %s has no exact version: write it as PACKAGE@v1.2.3, or set library", each.Module+each.Package)
		}
	}
	for _, v := range p.Versions {
		for _, bound := range []string{v.Since, v.Before} {
			if bound != "" && (!semver.IsValid(bound) || semver.Build(bound) != "") {
				return fmt.Errorf(`versions: %q is not a version: write it without leading zeros, as "v3.6", "v3.5.8" or "v3.6.0-rc.1"`, bound)
			}
		}
		since := cmp.Or(v.Since, "v0")
		switch {
		case v.Since == "" && v.Before == "":
			return errors.New("versions: set since or before in each entry")
		case v.Before != "" && semver.Compare(lowestVersion(since), lowestVersion(v.Before)) >= 0:
			return fmt.Errorf("versions: none is since %s and before %s: make since the lower one", since, v.Before)
		}
	}
	return nil
}

// selectVersion applies -from to a scenario, whose programs must name the version of only one package or library.
func selectVersion(sc *spec.Scenario, version string) error {
	if !isExact(version) {
		return errors.New("write an exact version of the program, such as v3.5.2")
	}
	selected := ""
	for _, p := range programsOf(sc) {
		key := &p.Package
		if p.Library != "" {
			key = &p.Library
		}
		path, _, hasVersion := strings.Cut(*key, "@")
		if !hasVersion {
			continue
		}
		if selected != "" && selected != path {
			return fmt.Errorf("both %s and %s have a version: change one in the file", selected, path)
		}
		selected = path
		*key = path + "@" + version
	}
	if selected == "" {
		return errors.New("no program has a version: write package as PACKAGE@VERSION, or set library")
	}
	_, err := sc.Validate()
	return err
}
