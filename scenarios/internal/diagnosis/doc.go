// Package diagnosis reduces a wrong SQL result of a run to a script for simulate sql, and describes
// the script, its plans and the optimizer rules that it depends on.
package diagnosis
