// Package views maintains the stored queries of views and policies when the relations that they
// read change, and sets the options of views. Package tables creates and drops views, like other
// relations.
package views
