// Package roles runs the statements about access: roles and their passwords and defaults, GRANT and
// REVOKE, and row-level security policies. Package lookup enforces what they store.
package roles
