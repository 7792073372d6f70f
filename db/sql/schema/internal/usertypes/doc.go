// Package usertypes creates, alters and drops enums, composite types, domains and range types. A
// column stores the definition of its type, so saving a type also saves the tables that use it.
package usertypes
