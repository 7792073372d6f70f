// Package procedural generates transactions that define and use functions, procedures, DO blocks,
// triggers and deferred constraints.
//
// The statements come from the rules in grammar/*.txt. The generator keeps no model of the
// database: every statement has one correct result in any state, which may be an error, so a
// second database that runs the same statements is the oracle. The rules therefore must not depend
// on the order in which a statement visits rows, nor on when a constant expression is evaluated.
//
// A rule is a name followed by its alternatives. Each starts with one tab, and continues on lines
// that start with two.
//
//	statement:
//		a := @int;
//		[3 loop !handler] EXIT WHEN @bool;
//
// The optional brackets hold a weight, the flags that must be set, and those that must not. The
// first alternative that applies must not be recursive, because it is taken when a rule nests too deep.
//
//	@name            expands a rule
//	@name+loop-write expands it with one flag set and another cleared
//	@name*1-3        expands it one to three times
//	@{a|b|}          is one of the texts, which may contain @name
//	;;               separates the statements of a transaction
package procedural
