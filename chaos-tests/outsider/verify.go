package main

import (
	"encoding/base64"
	"errors"
	"strconv"
	"strings"

	"golang.org/x/mod/sumdb/tlog"
)

// verify checks that a certificate's event is in a tree that is signed (c2sp.org/tlog-proof).
func verify(p *policy, certificate string) error {
	head, checkpoint, _ := strings.Cut(certificate, "\n\n")
	lines := strings.Split(head, "\n")
	if len(lines) < 3 || lines[0] != "c2sp.org/tlog-proof@v1" {
		return errors.New("it is no certificate")
	}
	event, badEvent := base64.StdEncoding.DecodeString(strings.TrimPrefix(lines[1], "extra "))
	index, badIndex := strconv.ParseInt(strings.TrimPrefix(lines[2], "index "), 10, 64)
	path, badPath := parseHashes(lines[3:])
	tree, _, badTree := p.open([]byte(checkpoint))
	if err := first(badEvent, badIndex, badPath, badTree); err != nil {
		return err
	}
	return tlog.CheckRecord(path, tree.N, tree.Hash, index, tlog.RecordHash(event))
}
