// Package tables creates, alters, truncates and drops tables and views. It passes each command of
// ALTER TABLE to the package of the object concerned, once for each affected table of a hierarchy.
package tables
