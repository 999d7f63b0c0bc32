// Since Go 1.27, SSL_CERT_FILE would replace the authorities of macOS and Windows. It is often set for one private
// server, and alarms and off-site copies must still reach the public ones.
//go:debug x509sslcertoverrideplatform=0

package main

import (
	"os"

	"holdfast/cmd/holdfast/root"
)

func main() {
	os.Exit(root.Main())
}
