// Package sqlitefile tells what the first bytes of SQLite's files say. It opens no file, and does not link SQLite.
package sqlitefile
