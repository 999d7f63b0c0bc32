// Package database makes consistent copies of SQLite databases that are in use, and checks restored ones. It does not
// know vaults, and never changes a source's data. It is the only package that links SQLite.
package database
