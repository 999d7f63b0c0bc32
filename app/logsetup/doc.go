// Package logsetup decides whether every second of a database can be kept: what the server must have, what the vault
// must have, and how much space it takes. It changes one setting of PostgreSQL, and nothing else. It writes no job and
// no bucket, and stands on servers and dbsession.
package logsetup
