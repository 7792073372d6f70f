// Package rowtext turns stored rows into text, and compares such texts. The searches for races and for
// duplicates use text because a real PostgreSQL can supply it too.
package rowtext
