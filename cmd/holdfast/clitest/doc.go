// Package clitest has streams, terminals and servers for the tests of commands, and reads their advice. Only tests import it.
package clitest
