//go:build !linux

package main

import "testing"

func (s *shop) withSystem(t *testing.T, _ []byte) {
	t.Log("the scenarios with a terminal, a small disk and kill -9 need Linux")
}
