// Package logship sends a database's log as the server writes it. It knows when a second gets its mark, when a record
// is due, what breaks a chain, and which base a record may name. It knows neither S3 nor jobs nor alarms, and stands on
// dblog and dbsession. docs/spec/databases.md has its rules.
package logship
