package typed

import "holdfast/internal/lazy"

var address = lazy.Regexp(`^/(ip4|ip6|dns|dns4|dns6)/[^/]+/tcp/[0-9]{1,5}/p2p/12D3KooW[1-9A-HJ-NP-Za-km-z]{44}$`)

// IsAddress reports whether a text has the form of a node's whole address, as
// /ip4/192.0.2.1/tcp/4710/p2p/12D3KooW... with its 52 letters and digits.
func IsAddress(s string) bool { return address().MatchString(s) }
