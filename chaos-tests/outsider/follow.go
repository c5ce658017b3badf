package main

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"

	"golang.org/x/mod/sumdb/tlog"
)

// published is the address of a log (c2sp.org/tlog-tiles), as a tlog.TileReader.
type published string

func (address published) get(path string) ([]byte, error) {
	answer, err := http.Get(string(address) + "/" + path)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %s", path, answer.Status)
	}
	return io.ReadAll(answer.Body)
}

func (published) Height() int { return 8 }

func (published) SaveTiles([]tlog.Tile, [][]byte) {}

func (address published) ReadTiles(tiles []tlog.Tile) ([][]byte, error) {
	all := make([][]byte, len(tiles))
	for at, tile := range tiles {
		var err error
		// The specification's paths are Go's without the height.
		if all[at], err = address.get(strings.Replace(tile.Path(), "/8/", "/", 1)); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// follow checks that the log goes on from the checkpoint in the file state, and every tile of the
// leaves since; then it keeps the new checkpoint there.
func follow(p *policy, address published, state string) error {
	checkpoint, err := address.get("checkpoint")
	if err != nil {
		return err
	}
	now, _, err := p.open(checkpoint)
	if err != nil {
		return err
	}
	kept, err := os.ReadFile(state)
	if errors.Is(err, os.ErrNotExist) {
		return os.WriteFile(state, checkpoint, 0o644)
	}
	before, _, bad := p.open(kept)
	if err := first(err, bad); err != nil {
		return err
	}
	hashes := tlog.TileHashReader(now, address)
	proof, err := tlog.ProveTree(now.N, before.N, hashes)
	if err != nil {
		return err
	}
	if err := tlog.CheckTree(proof, now.N, now.Hash, before.N, before.Hash); err != nil {
		return err
	}
	var leaves []int64
	for leaf := before.N; leaf < now.N; leaf++ {
		leaves = append(leaves, tlog.StoredHashIndex(0, leaf))
	}
	if _, err := hashes.ReadHashes(leaves); err != nil {
		return err
	}
	return os.WriteFile(state, checkpoint, 0o644)
}
