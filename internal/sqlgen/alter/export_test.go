package alter

// RegionsOnReference returns the statement that gives a reference the enum of some regions.
func RegionsOnReference(regions ...string) string {
	g := &Generator{opts: Options{Regions: regions}}
	return g.createRegions().Statements[0].Reference
}
