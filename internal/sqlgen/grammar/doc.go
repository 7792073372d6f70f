// Package grammar generates random texts from rules.
//
// A rule is a name followed by its alternatives. Each starts with one tab, and continues on lines
// that start with two.
//
//	statement:
//		a := @int;
//		[3 loop !handler] EXIT WHEN @bool;
//
// The optional brackets hold a weight, the flags that must be set, and those that must not. The
// first alternative of a rule that applies, and the first text of a choice, must not be recursive,
// because they are taken when rules nest too deep.
//
//	@name            expands a rule
//	@name+loop-write expands it with one flag set and another cleared
//	@name*1-3        expands it one to three times
//	@{a|b|}          is one of the texts, which may contain all of these forms
//	`c               is the character c
package grammar
