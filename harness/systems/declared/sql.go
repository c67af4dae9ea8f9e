package declared

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/stdlib"
)

// sqlLine asks in SQL over one connection. A statement goes through sql.Conn or sql.Tx, which
// repeat nothing.
type sqlLine struct {
	db   *sql.DB
	err  error // why there is none
	conn *sql.Conn
	tx   *sql.Tx
	// socket is the connection's socket. Closing it is the only way to stop database/sql from waiting.
	socket atomic.Pointer[net.Conn]
}

// account is whom a database lets in.
type account struct{ user, password, database string }

func newSQLLine(protocol, address string, a account) *sqlLine {
	l := &sqlLine{}
	if protocol == "mysql" {
		c := mysql.NewConfig()
		c.Net, c.Addr, c.User, c.Passwd, c.DBName = "tcp", address, a.user, a.password, a.database
		c.Logger, c.DialFunc = log.New(io.Discard, "", 0), l.dial
		connector, err := mysql.NewConnector(c)
		if l.err = err; err == nil {
			l.db = sql.OpenDB(connector)
		}
		return l
	}
	blank, err := blankPostgres()
	if l.err = err; err != nil {
		return l
	}
	c := blank.Copy()
	host, port, err := net.SplitHostPort(address)
	if l.err = err; err != nil {
		return l
	}
	c.Host, c.User, c.Password, c.Database, c.Fallbacks, c.DialFunc = host, a.user, a.password, a.database, nil, l.dial
	if _, l.err = fmt.Sscan(port, &c.Port); l.err == nil {
		l.db = stdlib.OpenDB(*c)
	}
	return l
}

func (l *sqlLine) dial(ctx context.Context, network, address string) (net.Conn, error) {
	var d net.Dialer
	conn, err := d.DialContext(ctx, network, address)
	if err == nil {
		l.socket.Store(&conn)
	}
	return conn, err
}

// hangUp closes the connection, whatever is under way there.
func (l *sqlLine) hangUp() {
	if conn := l.socket.Swap(nil); conn != nil {
		_ = (*conn).Close()
	}
}

// blankPostgres is a configuration that says nothing. The library makes one only from the user's PG* variables
// and password file too, which speak of other servers: PGOPTIONS could turn synchronous_commit off, and a
// healthy server would lose writes. So it is made once, without them.
var blankPostgres = sync.OnceValues(makeBlankPostgres)

func makeBlankPostgres() (*pgx.ConnConfig, error) {
	for _, v := range os.Environ() {
		if name, value, _ := strings.Cut(v, "="); strings.HasPrefix(name, "PG") {
			if err := os.Unsetenv(name); err != nil {
				return nil, err
			}
			defer os.Setenv(name, value)
		}
	}
	return pgx.ParseConfig("sslmode=disable user=nobody passfile=" + os.DevNull)
}

func (l *sqlLine) ask(ctx context.Context, r request) (answer, error) {
	if err := l.connect(ctx); err != nil {
		return l.failure(err)
	}
	args := make([]any, len(r.words))
	for i, w := range r.words {
		args[i] = w
	}
	var doc map[string]any
	var err error
	if answersRows.MatchString(r.statement) {
		doc, err = l.query(ctx, r.statement, args)
	} else {
		doc, err = l.exec(ctx, r.statement, args)
	}
	if err != nil {
		return l.failure(err)
	}
	return answer{text: jsonText(doc), doc: doc}, nil
}

var answersRows = regexp.MustCompile(`(?is)^\s*(select|with|values|show|table)\b|\breturning\b`)

func (l *sqlLine) connect(ctx context.Context) (err error) {
	if l.err != nil || l.conn != nil {
		return l.err
	}
	l.conn, err = l.db.Conn(ctx)
	return err
}

// runner is what a connection and a transaction have in common.
type runner interface {
	QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error)
	ExecContext(ctx context.Context, query string, args ...any) (sql.Result, error)
}

func (l *sqlLine) on() runner {
	if l.tx != nil {
		return l.tx
	}
	return l.conn
}

func (l *sqlLine) query(ctx context.Context, statement string, args []any) (map[string]any, error) {
	rows, err := l.on().QueryContext(ctx, statement, args...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	columns, err := rows.Columns()
	if err != nil {
		return nil, err
	}
	all := []any{}
	for rows.Next() {
		row, into := make([]any, len(columns)), make([]any, len(columns))
		for i := range row {
			into[i] = &row[i]
		}
		if err := rows.Scan(into...); err != nil {
			return nil, err
		}
		for i, v := range row {
			row[i] = sqlDoc(v)
		}
		all = append(all, row)
	}
	return map[string]any{"rows": all, "count": len(all)}, rows.Err()
}

func (l *sqlLine) exec(ctx context.Context, statement string, args []any) (map[string]any, error) {
	result, err := l.on().ExecContext(ctx, statement, args...)
	if err != nil {
		return nil, err
	}
	affected, err := result.RowsAffected()
	return map[string]any{"affected": affected}, err
}

func sqlDoc(v any) any {
	switch v := v.(type) {
	case []byte:
		return text(v)
	case string:
		return text(v)
	default:
		return v
	}
}

// failure tells what the server said is wrong from silence.
func (l *sqlLine) failure(err error) (answer, error) {
	var postgres *pgconn.PgError
	var my *mysql.MySQLError
	switch {
	case errors.As(err, &postgres):
		said := postgres.Code + " " + postgres.Message
		if strings.HasPrefix(postgres.Code, "57P") || strings.HasPrefix(postgres.Code, "08") {
			l.drop()
		}
		return answer{failure: said, text: said}, nil
	case errors.As(err, &my):
		said := fmt.Sprintf("%d (%s) %s", my.Number, my.SQLState, my.Message)
		return answer{failure: said, text: said}, nil
	}
	l.drop()
	return answer{}, unsent(err)
}

// begin begins a transaction, in which statements are until end.
func (l *sqlLine) begin(ctx context.Context, isolation string) (answer, error) {
	if err := l.connect(ctx); err != nil {
		return l.failure(err)
	}
	levels := map[string]sql.IsolationLevel{"serializable": sql.LevelSerializable, "repeatable-read": sql.LevelRepeatableRead, "read-committed": sql.LevelReadCommitted}
	var err error
	if l.tx, err = l.conn.BeginTx(ctx, &sql.TxOptions{Isolation: levels[isolation]}); err != nil {
		l.tx = nil
		return l.failure(err)
	}
	return answer{}, nil
}

// end commits the transaction, or takes it back.
func (l *sqlLine) end(ctx context.Context, commit bool) (answer, error) {
	defer context.AfterFunc(ctx, l.hangUp)()
	tx := l.tx
	if l.tx = nil; tx == nil {
		return answer{}, nil
	}
	if !commit {
		if tx.Rollback() != nil {
			l.drop() // whatever becomes of it, nothing was committed
		}
		return answer{}, nil
	}
	if err := tx.Commit(); errors.Is(err, pgx.ErrTxCommitRollback) {
		return answer{}, never(err)
	} else if err != nil {
		return l.failure(err)
	}
	return answer{}, nil
}

// drop leaves a connection of which nobody knows what it will answer next.
func (l *sqlLine) drop() {
	if l.tx != nil { // which would keep the connection
		l.hangUp()
		_ = l.tx.Rollback()
	}
	l.tx = nil
	if l.conn != nil {
		_ = l.conn.Raw(func(any) error { return driver.ErrBadConn })
		_ = l.conn.Close()
	}
	l.conn = nil
}

func (l *sqlLine) close() {
	l.drop()
	if l.db != nil {
		_ = l.db.Close()
	}
}
