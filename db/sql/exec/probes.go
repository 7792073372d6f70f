package exec

import (
	"cmp"
	"slices"

	"simulacrum/db/sql/plan"
	"simulacrum/sim/env"
)

// OperatorProbePrefix starts the name of each probe that counts a physical operator.
const OperatorProbePrefix = "sql operator: "

const (
	probeScan              env.Probe = OperatorProbePrefix + "scan"
	probeHomeFirst         env.Probe = OperatorProbePrefix + "local-first scan"
	probeIndexJoin         env.Probe = OperatorProbePrefix + "index join"
	probeGather            env.Probe = OperatorProbePrefix + "gather"
	probeMergeGather       env.Probe = OperatorProbePrefix + "merging gather"
	probeVirtualScan       env.Probe = OperatorProbePrefix + "virtual scan"
	probeValues            env.Probe = OperatorProbePrefix + "values"
	probeFilter            env.Probe = OperatorProbePrefix + "filter"
	probeProject           env.Probe = OperatorProbePrefix + "project"
	probeHashGroup         env.Probe = OperatorProbePrefix + "hash group by"
	probeStreamGroup       env.Probe = OperatorProbePrefix + "streaming group by"
	probeScalarGroup       env.Probe = OperatorProbePrefix + "scalar group by"
	probeHashDistinct      env.Probe = OperatorProbePrefix + "hash distinct"
	probeStreamDistinct    env.Probe = OperatorProbePrefix + "streaming distinct"
	probeSort              env.Probe = OperatorProbePrefix + "sort"
	probePartialSort       env.Probe = OperatorProbePrefix + "partial sort"
	probeTopK              env.Probe = OperatorProbePrefix + "top-k sort"
	probeLimit             env.Probe = OperatorProbePrefix + "limit"
	probeLimitTies         env.Probe = OperatorProbePrefix + "limit with ties"
	probeWindow            env.Probe = OperatorProbePrefix + "window"
	probeProjectSet        env.Probe = OperatorProbePrefix + "project set"
	probeOrdinality        env.Probe = OperatorProbePrefix + "ordinality"
	probeOneRow            env.Probe = OperatorProbePrefix + "one row"
	probeWith              env.Probe = OperatorProbePrefix + "with"
	probeBuffer            env.Probe = OperatorProbePrefix + "buffer scan"
	probeRecursive         env.Probe = OperatorProbePrefix + "recursive union"
	probeSpillSort         env.Probe = OperatorProbePrefix + "sort spills"
	probeSpillJoin         env.Probe = OperatorProbePrefix + "hash join spills"
	probeSpillGroup        env.Probe = OperatorProbePrefix + "group by spills"
	probeSpillDistinct     env.Probe = OperatorProbePrefix + "distinct spills"
	probeSpillSetOperation env.Probe = OperatorProbePrefix + "set operation spills"
	probeSpillBuffer       env.Probe = OperatorProbePrefix + "buffer spills"
)

// Probes of operators that have several kinds, indexed by kind. Kinds that the optimizer never
// plans for an algorithm have no probe.
var (
	hashJoinProbes   = joinProbes("hash join", plan.Right, plan.Full)
	mergeJoinProbes  = joinProbes("merge join")
	loopJoinProbes   = joinProbes("loop join", plan.Full)
	lookupJoinProbes = joinProbes("lookup join")
	applyProbes      = joinProbes("apply join")
	setOpProbes      = [...]env.Probe{
		plan.Union: OperatorProbePrefix + "union", plan.Intersect: OperatorProbePrefix + "intersect", plan.Except: OperatorProbePrefix + "except",
	}
	mutateProbes = [...]env.Probe{
		plan.InsertOp: OperatorProbePrefix + "insert", plan.UpdateOp: OperatorProbePrefix + "update",
		plan.UpsertOp: OperatorProbePrefix + "upsert", plan.DeleteOp: OperatorProbePrefix + "delete",
	}
)

func joinProbes(algorithm string, more ...plan.JoinKind) (probes [plan.Anti + 1]env.Probe) {
	for _, kind := range append(more, plan.Inner, plan.Left, plan.Semi, plan.Anti) {
		probes[kind] = env.Probe(OperatorProbePrefix + algorithm + " (" + kind.String() + ")")
	}
	return probes
}

// Probes lists one probe for each physical operator. They measure coverage and trigger no faults.
func Probes() []env.Probe {
	all := slices.Concat([]env.Probe{
		probeScan, probeHomeFirst, probeIndexJoin, probeGather, probeMergeGather, probeVirtualScan, probeValues, probeFilter, probeProject,
		probeHashGroup, probeStreamGroup, probeScalarGroup, probeHashDistinct, probeStreamDistinct, probeSort, probePartialSort, probeTopK,
		probeLimit, probeLimitTies, probeWindow, probeProjectSet, probeOrdinality, probeOneRow, probeWith, probeBuffer, probeRecursive,
		probeSpillSort, probeSpillJoin, probeSpillGroup, probeSpillDistinct, probeSpillSetOperation, probeSpillBuffer,
	}, hashJoinProbes[:], mergeJoinProbes[:], loopJoinProbes[:], lookupJoinProbes[:], applyProbes[:], setOpProbes[:], mutateProbes[:])
	return slices.DeleteFunc(all, func(p env.Probe) bool { return p == "" })
}

// probe counts the given probes. Without an environment nothing is counted.
func (c *Context) probe(probes ...env.Probe) {
	for _, p := range probes {
		if c.Env != nil && p != "" {
			c.Env.Probe(p)
		}
	}
}

// operatorProbe returns the probe of the operator that runs n.
//
//house:flat one case a node
func operatorProbe(n plan.Node) env.Probe {
	switch n := n.(type) {
	case *plan.Scan:
		return probeScan
	case *plan.HomeFirst:
		return probeHomeFirst
	case *plan.IndexJoin:
		return probeIndexJoin
	case *plan.LookupJoin:
		return lookupJoinProbes[n.Kind]
	case *plan.Gather:
		return either(len(n.Merge) > 0, probeMergeGather, probeGather)
	case *plan.VirtualScan:
		return probeVirtualScan
	case *plan.Values:
		return probeValues
	case *plan.Filter:
		return probeFilter
	case *plan.Project:
		return probeProject
	case *plan.HashJoin:
		return hashJoinProbes[n.Kind]
	case *plan.MergeJoin: // right and full merge joins run as hash joins
		return cmp.Or(mergeJoinProbes[n.Kind], hashJoinProbes[n.Kind])
	case *plan.LoopJoin:
		return loopJoinProbes[n.Kind]
	case *plan.Apply:
		return applyProbes[n.Kind]
	case *plan.GroupBy:
		return either(n.Scalar, probeScalarGroup, either(n.Streaming, probeStreamGroup, probeHashGroup))
	case *plan.Distinct:
		return either(n.Streaming, probeStreamDistinct, probeHashDistinct)
	case *plan.Sort:
		return either(n.Prefix > 0, probePartialSort, either(n.Limit > 0, probeTopK, probeSort))
	case *plan.Limit:
		return either(len(n.Ties) > 0, probeLimitTies, probeLimit)
	case *plan.SetOp:
		return setOpProbes[n.Kind]
	case *plan.Window:
		return probeWindow
	case *plan.ProjectSet:
		return probeProjectSet
	case *plan.Ordinality:
		return probeOrdinality
	case *plan.OneRow:
		return probeOneRow
	case *plan.With:
		return probeWith
	case *plan.Buffer:
		return probeBuffer
	case *plan.Recursive:
		return probeRecursive
	case *plan.Mutate:
		return mutateProbes[n.Op]
	}
	return ""
}

func either(first bool, a, b env.Probe) env.Probe {
	if first {
		return a
	}
	return b
}
