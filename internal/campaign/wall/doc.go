// Package wall renders the results of many campaigns as one HTML dashboard.
//
// For each campaign, the page shows the failures, how often they occurred, and the runs per week. It also
// shows gaps in coverage: rare situations in the Raft node that the latest result did not reach (see package
// "marks").
//
// A campaign may inject ("plant") bugs on purpose, to test its own ability to find them; see, for example,
// campaign.Campaign.Canary. The page shows how soon each planted bug was found.
//
// The page is self-contained and has no scripts. All text in a result is untrusted, and is escaped.
package wall
