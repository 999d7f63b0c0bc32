// Package carrycmd has the commands that make snapshots from others: import, copy, rewrite and compact.
package carrycmd
