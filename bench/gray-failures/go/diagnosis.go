package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
)

// diagnose returns what quoratectl finds about links and absent members, such as "cut other-victim".
func (c *cluster) diagnose(endpoints []string, victim int) string {
	output, err := c.command(*size, *ctl, "diagnose", "--write-out=json", "--endpoints="+strings.Join(endpoints, ",")).CombinedOutput()
	must(0, os.WriteFile(flag.Arg(1)+"/diagnosis.json", output, 0o644))
	var response struct {
		Findings []struct {
			Kind  string
			Facts []struct{ Name, Value string }
		}
	}
	if err != nil || json.Unmarshal(output, &response) != nil {
		return "an error or a warning"
	}
	var found []string
	for _, finding := range response.Findings {
		if !slices.Contains([]string{"cut-link", "slow-link", "member-away", "no-leader", "different-stores"}, finding.Kind) {
			continue
		}
		name, members := finding.Kind, []string{}
		for _, fact := range finding.Facts {
			switch fact.Name {
			case "fault":
				name = fact.Value
			case "one", "other", "member":
				members = append(members, map[bool]string{true: "victim", false: "other"}[fact.Value == fmt.Sprint("m", victim)])
			}
		}
		slices.Sort(members)
		found = append(found, name+" "+strings.Join(members, "-"))
	}
	if len(found) > 0 && !strings.Contains(string(output), "fails too") {
		found = append(found, "without the cost of another failure")
	}
	slices.Sort(found)
	return strings.Join(found, ", ")
}
