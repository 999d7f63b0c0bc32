//go:build !linux && !darwin

package s3

import "net"

func limitUnsent(net.Conn) {}
