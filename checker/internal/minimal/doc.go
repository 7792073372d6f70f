// Package minimal shrinks the set of operations that proves a violation.
package minimal
