package virtual

import (
	"cmp"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

const citextExtension = "citext"

func isCIText(t *types.Type) bool { return cmp.Or(t.Elem, t).Family == types.CITextFamily }

// citextSchema returns the schema in which citext is installed, or nil.
func (s *Source) citextSchema() *catalog.Schema {
	_, in := s.Catalog.Extension(citextExtension)
	return in
}

// citextName returns the name of citext or its array type, qualified if the search path does not find it.
func (s *Source) citextName(t *types.Type) string {
	if in := s.citextSchema(); in != nil && !s.Catalog.HasExtension("", citextExtension) {
		return tree.Quote(in.Name) + "." + t.String()
	}
	return t.String()
}

// citextDependencies adds the rows of pg_depend that make the types members of their extension, so
// that pg_dump does not try to define them.
func citextDependencies(w *writer) {
	if w.citextSchema() == nil {
		return
	}
	for _, oid := range []uint32{types.OIDCIText, types.OIDCITextArray} {
		w.add("classid", Tables{}.Table(pgCatalog, "pg_type").ID, "objid", oid,
			"refclassid", Tables{}.Table(pgCatalog, "pg_extension").ID, "refobjid", extensionOID(citextExtension), "deptype", "e")
	}
}
