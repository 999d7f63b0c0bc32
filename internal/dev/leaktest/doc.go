// Package leaktest keeps tests from leaving goroutines and memory behind. It looks for
// goroutines with go.uber.org/goleak, and waits longer than that library does.
package leaktest
