package client

// Name returns the name under which the gateway reports the connection to its conn.Observer.
func (c *Conn) Name() string { return c.stream.Name() }
