// Package faultspec defines the faults that are placed in an application's traffic, and their text.
//
// simulate exec, live sessions and property tests all pass a Spec to package inject. The text is for
// command lines and recordings.
package faultspec
