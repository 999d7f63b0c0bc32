// Package lookuptest runs nodes on loopback that show a chain of charters, and do nothing else.
package lookuptest
