// Package nodetest is the fixture for tests of the packages under node: a Bench is a real volume
// with both servers, a manual clock and scripted members. It opens no socket and starts no
// background loop. Packages that it imports use it from external tests.
package nodetest
