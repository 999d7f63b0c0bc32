package main

import (
	"testing"
	"time"
)

func TestRewindTakesNoOtherMachinesFiles(t *testing.T) {
	s := newShop(t)
	s.backup("pos", "config", []byte("first"))
	at := time.Now().Format(time.RFC3339Nano)
	s.on("new")
	s.run(0, "vault", "join", "--phrase-file", s.kit, "--device", "new")
	rewind := []string{"restore", "--at", at, "--target", s.path("out")}
	s.run(0, rewind...)
	s.backup("pos", "config", []byte("second"))
	_, errs := s.run(exitUsage.code, rewind...)
	s.has(errs, "only the first has one", "--device")
	s.run(0, append(rewind, "--device", hostname())...)

	s.on("third")
	s.run(0, "recover", "--phrase-file", s.kit, "--target", s.path("all"))
	s.run(exitUsage.code, rewind...)
	_, errs = s.run(0, append(rewind, "--all-hosts", "--target", s.path("all"))...)
	s.has(errs, "an earlier run restored other snapshots")
}
