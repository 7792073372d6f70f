// Package ddl defines Statement, the context in which the packages above it change the schema, and
// the operations that all kinds of objects share: creating, saving and dropping with dependents.
//
// A change has three steps: ModifyTable or Writer.Modify copies a descriptor, the caller edits the
// copy, and SaveTable or Writer.Save publishes it to the transaction. Preview shows an unfinished
// copy to the queries of the Runner. A function that takes a modified table leaves saving it to its
// caller, unless it says otherwise.
//
// If Statement.Job is set, a change that concerns existing rows only adds its elements in their
// first state, and package steps does the rest. A change that cannot work that way returns
// ErrWhole.
package ddl
