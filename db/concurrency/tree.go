package concurrency

import "github.com/tidwall/btree"

// treeRef is a *btree.BTreeG[T] in a field. The compiler generates all methods of a generic type
// again in each package that can reach the type through fields, which here would be every user of a
// replica. An interface ends that chain.
type treeRef[T any] interface {
	Len() int
	Get(T) (T, bool)
	Set(T) (T, bool)
	Delete(T) (T, bool)
}

// treeOf returns the tree itself. Function literals and hints that are passed to its methods stay on
// the stack, which they would not in a call through an interface.
func treeOf[T any](ref treeRef[T]) *btree.BTreeG[T] { return ref.(*btree.BTreeG[T]) }
