package program

// GuestPaths implements spec.GuestLister.
func (c *section[P]) GuestPaths() []*string {
	programs, _ := c.programs()
	return guestPaths(programs, &c.Client)
}

// GuestPaths implements spec.GuestLister.
func (a *application) GuestPaths() []*string { return guestPaths(a.programs(), &a.Client) }

func guestPaths(programs []*Program, client *Requests) (paths []*string) {
	for _, p := range programs {
		paths = append(paths, &p.Package, &p.Module)
		for i := range p.Upgrades {
			paths = append(paths, &p.Upgrades[i])
		}
	}
	return append(paths, &client.Package, &client.Module)
}
