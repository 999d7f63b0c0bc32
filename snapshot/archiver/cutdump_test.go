package archiver

import (
	"slices"
	"strings"
	"testing"
)

const (
	postgresHead = "--\n-- PostgreSQL database dump\n--\n\n\\restrict key\nCOPY a FROM stdin;\n1\n"
	postgresDump = postgresHead + "\\.\n--\n-- PostgreSQL database dump complete\n--\n\n\\unrestrict key\n\n"
	clusterHead  = "--\n-- PostgreSQL database cluster dump\n--\n"
	mariaHead    = "/*M!999999\\- enable the sandbox mode */ \n-- MariaDB dump 10.19  Distrib 10.11.6-MariaDB, for debian-linux-gnu (x86_64)\n"
	mysqlHead    = "mysqldump: [Warning] Using a password is insecure.\n-- MySQL dump 10.13\nINSERT INTO a VALUES (1);\n"
	sqliteHead   = "PRAGMA foreign_keys=OFF;\nBEGIN TRANSACTION;\nCREATE TABLE a(b);\n"
)

func streamsThatAreCut() map[string]bool {
	return map[string]bool{
		postgresHead: true, postgresDump: false, postgresDump + postgresHead: true, postgresDump + postgresDump: false,
		postgresDump + strings.Repeat("ANALYZE a;\n", 1000): false,
		clusterHead + postgresDump:                          true,
		clusterHead + postgresDump + postgresDump + "-- PostgreSQL database cluster dump complete\n--\n": false,
		mariaHead: true, mariaHead + "-- Dump completed on 2027-01-01": false,
		mysqlHead: true, mysqlHead + "-- Dump completed\n": false, mysqlHead + "INSERT INTO a VALUES ('-- Dump completed');\n": true,
		sqliteHead + "ROLLBACK; -- due to errors\n": true, sqliteHead + "COMMIT;\n": false,
		"": false, "INSERT INTO a VALUES (1": false, "shop.sql\x00\x00" + postgresHead: false,
		strings.Repeat("How a dump begins:\n", headingLines) + postgresHead: false,
	}
}

func isCut(stream string, size int) bool {
	var w DumpWatch
	for part := range slices.Chunk([]byte(stream), size) {
		_, _ = w.Write(part) // it never fails
	}
	return w.IsCut()
}

func TestADumpWithoutItsClosingLineIsCut(t *testing.T) {
	for stream, want := range streamsThatAreCut() {
		if isCut(stream, 7) != want || isCut(strings.ReplaceAll(stream, "\n", "\r\n"), 1<<20) != want {
			t.Errorf("%.200q is cut: %t", stream, !want)
		}
	}
}

func FuzzDumpWatch(f *testing.F) {
	for stream := range streamsThatAreCut() {
		f.Add(stream, uint8(3))
	}
	f.Fuzz(func(t *testing.T, stream string, size uint8) {
		if isCut(stream, int(size)+1) != isCut(stream, len(stream)+1) {
			t.Error("the verdict depends on the sizes of the writes")
		}
	})
}
