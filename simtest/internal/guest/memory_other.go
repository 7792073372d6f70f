//go:build !unix

package guest

import "context"

// withMemory leaves memory to Go.
func withMemory(ctx context.Context, _ *image) context.Context { return ctx }
