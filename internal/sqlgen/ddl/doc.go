// Package ddl makes random changes of tables, and random statements that use them, and says with which SQLSTATE each may end.
//
// A Table is a model of one table: what its columns, indexes and constraints are called, and what values the columns have. A Statement knows
// how it ends on each model. While a change is under way a statement may meet the table as it was or as it will be, so its caller asks for
// both.
//
// Values depend on the row's key in a way that the model knows: whether a unique index can be made, or a constraint added, is certain where
// no two rows can share a value, and open where they may.
package ddl
