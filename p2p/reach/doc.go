// Package reach knows how one machine is reached by TCP outside any network of nodes: its endpoints, its listener, and the
// port that its router forwards. It does not know who connects, or what is spoken. It stands on net and p2p/portmap.
//
// A Book keeps the signed cards by which paired machines tell each other their addresses. It does not know which keys
// are trusted, or how cards travel; docs/spec/friend.md has the rules.
package reach
