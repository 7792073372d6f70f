package nemesis

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"simulacrum/sim/env"
)

// A target such as role:leader is the node that last reached the probe "role: leader" for the range
// on which the fault was triggered. role:leader/r3 names the range. If there is no range, or the
// system announces the role without one, the target is the last node to reach the probe at all.
const (
	roleSelector = "role:"
	othersRole   = "others" // all nodes that the fault does not name otherwise
	rangeRole    = "range"  // for faults of ranges: the one on which the fault was triggered
)

// roleOf splits a selector into its role and its range, which may be 0.
func roleOf(selector string) (role string, rangeID int64, ok bool) {
	rest, ok := strings.CutPrefix(selector, roleSelector)
	role, name, named := strings.Cut(rest, "/")
	if !ok || !isName(role) || named && (!isRange(name) || role == othersRole || role == rangeRole) {
		return "", 0, false
	}
	return role, rangeNumber(name), true
}

// rangeNumber returns 3 for "r3", and 0 for anything that is not a range.
func rangeNumber(name string) int64 {
	n, _ := strconv.ParseInt(strings.TrimPrefix(name, "r"), 10, 64)
	return n
}

func isRole(selector string) bool { return strings.HasPrefix(selector, roleSelector) }

// hasRoles reports whether some target is a role.
func (f Fault) hasRoles() bool {
	return slices.ContainsFunc(f.Who, func(g []string) bool { return slices.ContainsFunc(g, isRole) })
}

// unknownVictims returns the most nodes that a fault can take out whose targets are only known when
// it begins. In a partition role:others is the side that stays.
func (f Fault) unknownVictims(topo Topology) (n int) {
	for _, selector := range slices.Concat(f.Who...) {
		switch role, _, isRole := roleOf(selector); {
		case role == othersRole && kinds[f.Kind].shaped && len(f.Who) > 1:
		case selector == Any || isRole && role != othersRole:
			n++
		default:
			n += len(topo.resolve(selector, false))
		}
	}
	return n
}

func (f Fault) validateRoles() error {
	switch onRange := slices.Contains(slices.Concat(f.Who...), roleSelector+rangeRole); {
	case onRange && !kinds[f.Kind].asks:
		return fmt.Errorf("%s applies to nodes, and role:range is a range: use a role such as role:leaseholder", f.Kind)
	case onRange && f.At.Probe == "":
		return fmt.Errorf("role:range is the range on which a probe or a wait is reached: add such a trigger, or name a range")
	}
	return nil
}

// roleKey identifies a role for one range. anyRange stands for the last announcement of all.
type roleKey struct {
	probe   env.Probe
	rangeID int64
}

const anyRange = -1

// holderOf returns the node that has a role, or "".
func (r *Runner) holderOf(role string, rangeID int64) string {
	probe := env.Probe(env.RolePrefix + role)
	if rangeID == 0 {
		return r.roles[roleKey{probe, anyRange}]
	}
	if name, ok := r.roles[roleKey{probe, rangeID}]; ok {
		return name
	}
	return r.roles[roleKey{probe, 0}]
}

// cast returns the fault's groups with the names of those who have its roles now. A node that has
// several stays in the first group that names it. cast reports false if a role is vacant, or if too
// few nodes are left for the fault.
func (r *Runner) cast(f Fault, reached string, rangeID int64) (who [][]string, ok bool) {
	var taken []string
	for _, group := range f.Who {
		var names []string
		for _, selector := range group {
			name := selector
			switch role, named, isRole := roleOf(selector); {
			case selector == Any:
				name = reached
			case !isRole:
			case role == othersRole:
				continue
			case role == rangeRole && rangeID == 0:
				return nil, false
			case role == rangeRole:
				name = "r" + strconv.FormatInt(rangeID, 10)
			case named != 0:
				name = r.holderOf(role, named)
			default:
				name = r.holderOf(role, rangeID)
			}
			if name == "" {
				return nil, false
			}
			if !slices.Contains(taken, name) {
				names, taken = append(names, name), append(taken, name)
			}
		}
		who = append(who, names)
	}
	for i, group := range f.Who {
		if slices.Contains(group, roleSelector+othersRole) {
			who[i] = append(who[i], without(r.nodes, r.topo.group(taken, false))...)
		}
	}
	f.Who = who
	return who, !slices.ContainsFunc(who, func(g []string) bool { return len(g) == 0 }) && f.validateShape() == nil
}
