// Package alter generates schema changes for the tables of a smith.Generator, and simple
// statements that keep a defined result while those changes run.
//
// The generator predicts no outcome: package serial compares each change with a reference. A
// Change carries the edit of the model, which the caller applies once the change has succeeded,
// and tells the replay what concurrent statements may observe meanwhile. A model that has fallen
// behind only causes errors that the reference must return too.
//
// Generator.Next draws independent changes. A Trial aims a chain of them at one column, and counts
// the combinations. A rewrite trial (Generator.RewriteTrial) runs several jobs on a table of six
// rows. Before each step, its writes make rows collide, cross the backfill and return, and other
// changes aim at the same column. A Pair keeps no such writes, so that a run can try many combinations
// of a job and a second change.
//
// The reference has no regions and no placement. Changes of localities, regions, zones and ranges
// are marked as physical: they must not affect any result.
package alter
