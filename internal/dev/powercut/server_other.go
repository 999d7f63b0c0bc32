//go:build !linux

package powercut

import "testing"

type server struct{}

func startServer(t testing.TB, _ string) *server {
	t.Skip("a power cut needs Linux")
	return nil
}

func (*server) newEvents() ([]event, error) { return nil, nil }
func (*server) stop() error                 { return nil }
