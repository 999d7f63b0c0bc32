// Package libp2ptest adapts libp2p to connections in memory. Only tests import it.
package libp2ptest

import (
	"log/slog"

	"github.com/libp2p/go-libp2p/gologshim"
)

// Silence drops libp2p's log, which has an error for each connection without the socket option for keep-alives.
// It must precede the first host of the process.
func Silence() { gologshim.SetDefaultHandler(slog.DiscardHandler) }
