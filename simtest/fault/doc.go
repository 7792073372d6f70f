// Package fault provides faults as typed values, and rapid generators for them.
//
//	fault.Fault{Kind: fault.Crash, Target: fault.Region("us-east"), For: time.Minute}
//
// The same values serve dbtest.Cluster.Inject and simtest.System.DrawFaults. Package nemesis carries
// them out. rapid prints a drawn fault as Go source, which can be pasted into a regression test.
package fault
