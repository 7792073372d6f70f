// Package regions runs the statements about placement: the regions of a database, the locality of a
// table and CONFIGURE ZONE. Layout turns their result into the spans that db/placement works with.
package regions
