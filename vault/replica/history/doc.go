// Package history holds the verified lanes of a vault in memory and caches them on disk. It checks only
// that an entry follows its lane's head; package replica verifies signatures before it adds one.
package history
