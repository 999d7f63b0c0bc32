// Package streettest runs shops in one process and in virtual time: their real nodes, commands and gateways, with
// real files, on the lines of package virtualnet. Hang detection is on. The package does not know what a story
// does or how it is judged, and only tests import it. It stands on root, node and testing/synctest.
package streettest
