package main

import (
	"os"
	"strings"
	"testing"
)

const example = "../../proto/proof/tests/example/"

func TestTheExampleVerifiesAndNothingElseDoes(t *testing.T) {
	p, err := readPolicy(example + "policy.txt")
	if err != nil {
		t.Fatal(err)
	}
	bytes, err := os.ReadFile(example + "pledge-17.tlog-proof")
	if err != nil {
		t.Fatal(err)
	}
	certificate := string(bytes)
	if err := verify(p, certificate); err != nil {
		t.Fatal(err)
	}
	for what, change := range map[string][2]string{
		"another event":             {"gNMOAAow", "gNMPAAow"},
		"another place":             {"index 5", "index 4"},
		"another path":              {"Lwumeh3T", "Lwumeh3U"},
		"another size":              {"\n7\n", "\n8\n"},
		"another time of signing":   {"IF5/ugAAAABhuvI/", "IF5/ugAAAABhuvJ/"},
		"one node of Wuhan":         {"/wh-3 ", "/wh-4 "},
		"without the log's own key": {"— ets.example/demo ", "— ets.example/other "},
	} {
		if verify(p, strings.Replace(certificate, change[0], change[1], 1)) == nil {
			t.Errorf("%s verifies", what)
		}
	}
}
