package protocol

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

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/jackc/pgx/v5/stdlib"
)

// This file sends statements to PostgreSQL and MySQL. The drivers must not retry a statement, cancel a statement, or
// reconnect in the middle of an operation, because the history would not show such actions. Much of the code here
// exists to keep the drivers from doing these things.

// SQLConn sends SQL statements over one connection. It uses sql.Conn and sql.Tx, which never retry.
// The drivers never see a statement's deadline: on timeout, SQLConn closes the socket.
type SQLConn struct {
	db   *sql.DB
	err  error // configuration error; set if db is nil
	conn *sql.Conn
	tx   *sql.Tx
	// inTransaction is true from a successful call of SQLConn.Begin until SQLConn.End. Unlike tx, it stays
	// set if the connection is lost.
	//
	// While it is set, SQLConn.Send does not reconnect. On a new connection, the remaining statements would
	// run outside the transaction.
	inTransaction bool
	socket        *socket // the socket underneath conn
}

func newSQLConn(protocol, address string, a Credentials) *SQLConn {
	l := &SQLConn{}
	if protocol == "mysql" {
		c := mysql.NewConfig()
		c.Net, c.Addr = "tcp", address
		c.User, c.Passwd, c.DBName = a.User, a.Password, a.Database
		c.Logger = log.New(io.Discard, "", 0)
		c.DialFunc = l.dial
		connector, err := mysql.NewConnector(c)
		l.err = err
		if err == nil {
			l.db = sql.OpenDB(connector)
		}
		return l
	}
	blank, err := blankPostgres()
	l.err = err
	if err != nil {
		return l
	}
	c := blank.Copy()
	host, port, err := net.SplitHostPort(address)
	l.err = err
	if err != nil {
		return l
	}
	c.Host = host
	c.User, c.Password, c.Database = a.User, a.Password, a.Database
	c.Fallbacks = nil
	c.BuildFrontend = newPostgresFrontend
	c.DialFunc = l.dial
	_, l.err = fmt.Sscan(port, &c.Port)
	if l.err == nil {
		l.db = stdlib.OpenDB(*c)
	}
	return l
}

// newPostgresFrontend limits the size of a message, for which pgx allocates memory before any of it has arrived.
func newPostgresFrontend(r io.Reader, w io.Writer) *pgproto3.Frontend {
	frontend := pgproto3.NewFrontend(r, w)
	frontend.SetMaxBodyLen(MaxResponseBytes)
	return frontend
}

// connecting is a context key. SQLConn.connect sets it on the context that it passes to the driver.
// SQLConn.dial refuses to dial if the key is missing, because the driver is then dialing on its own
// initiative.
type connecting struct{}

// dial opens a socket for the driver, but only during a call of SQLConn.connect. It refuses all other dials.
//
// In particular, when a connection breaks, pgx opens a second one to cancel the running statement. That could
// corrupt the test. Suppose that the statement is a commit that is waiting for a synchronous standby.
// Cancelling it ends the wait, so the commit becomes visible without having been replicated.
func (c *SQLConn) dial(ctx context.Context, _, address string) (net.Conn, error) {
	if ctx.Value(connecting{}) == nil {
		return nil, errRedial
	}
	s, err := dialSocket(ctx, address)
	if err != nil {
		return nil, err
	}
	c.socket = s
	return s, nil
}

// blankPostgres returns a pgx configuration that ignores the user's PG* environment variables and password
// file. pgx reads these by default, but they are meant for other servers, and can distort a test. For
// example, PGOPTIONS could turn synchronous_commit off, so that a correct server loses writes. The
// configuration is built once, with the variables temporarily unset.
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

// Send implements [Conn].
func (c *SQLConn) Send(ctx context.Context, r Request) (Response, error) {
	needsSession := r.Continues || c.inTransaction
	if c.conn == nil && needsSession {
		return Response{}, MarkNoEffect(errConnectionLost)
	}
	args := make([]any, len(r.Words))
	for i, w := range r.Words {
		args[i] = w
	}
	run := c.exec
	if ReturnsRows.MatchString(r.Statement) {
		run = c.query
	}
	var doc map[string]any
	a, err := c.roundTrip(ctx, func(ctx context.Context) (err error) {
		doc, err = run(ctx, r.Statement, args)
		return err
	})
	if err != nil || a.ServerError != "" {
		return a, err
	}
	return Response{Text: JsonText(doc), Doc: doc}, nil
}

// ReturnsRows matches the SQL statements that return rows.
var ReturnsRows = regexp.MustCompile(`(?is)^\s*(select|with|values|show|table)\b|\breturning\b`)

// roundTrip connects if necessary, and then calls the send callback. If the server answers with an error,
// roundTrip returns it in the response's serverError field, and not as a Go error.
func (c *SQLConn) roundTrip(ctx context.Context, send func(context.Context) error) (Response, error) {
	if err := c.connect(ctx); err != nil {
		if message, _ := serverError(err); message != "" {
			return Response{ServerError: message, Text: message, Unsent: true}, nil
		}
		return Response{}, MarkNoEffect(err)
	}
	s := c.socket
	defer s.answer.reset()
	before := s.written()
	stop := context.AfterFunc(ctx, s.hangUp)
	err := send(context.WithoutCancel(ctx))
	hungUp := !stop()
	if _, isLong := errors.AsType[*pgproto3.ExceededMaxBodyLenErr](err); isLong {
		err = errLongAnswer
	}
	message, fatal := serverError(err)
	if err != nil && message == "" {
		defer c.drop()
		return Response{}, s.abandon(ctx, before, err)
	}
	if fatal || hungUp {
		c.drop()
	}
	return Response{ServerError: message, Text: message}, nil
}

func (c *SQLConn) connect(ctx context.Context) (err error) {
	if c.err != nil || c.conn != nil {
		return c.err
	}
	c.conn, err = c.db.Conn(context.WithValue(ctx, connecting{}, true))
	return err
}

// sqlExecutor is the common interface of sql.Conn and sql.Tx.
type sqlExecutor interface {
	QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error)
	ExecContext(ctx context.Context, query string, args ...any) (sql.Result, error)
}

// executor returns the open transaction, or else the connection.
func (c *SQLConn) executor() sqlExecutor {
	if c.tx != nil {
		return c.tx
	}
	return c.conn
}

// query runs a statement that returns rows. The result has the keys "rows" and "count". Do not rename these
// keys: users refer to them in their YAML files, in paths such as "rows.0.0".
func (c *SQLConn) query(ctx context.Context, statement string, args []any) (map[string]any, error) {
	rows, err := c.executor().QueryContext(ctx, statement, args...)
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

func (c *SQLConn) exec(ctx context.Context, statement string, args []any) (map[string]any, error) {
	result, err := c.executor().ExecContext(ctx, statement, args...)
	if err != nil {
		return nil, err
	}
	affected, err := result.RowsAffected()
	return map[string]any{"affected": affected}, err
}

func sqlDoc(v any) any {
	switch v := v.(type) {
	case []byte:
		return RawText(v)
	case string:
		return RawText(v)
	default:
		return v
	}
}

// serverError returns the text of err if the server sent that error, and "" for any other error. The boolean result is
// true if the error ends the connection.
func serverError(err error) (message string, fatal bool) {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		fatal = e.SeverityUnlocalized == "FATAL" || strings.HasPrefix(e.Code, "57P") || strings.HasPrefix(e.Code, "08")
		return e.Code + " " + e.Message, fatal
	}
	if e, ok := errors.AsType[*mysql.MySQLError](err); ok {
		return fmt.Sprintf("%d (%s) %s", e.Number, e.SQLState, e.Message), false
	}
	return "", false
}

var sqlLevels = map[string]sql.IsolationLevel{
	"serializable": sql.LevelSerializable, "repeatable-read": sql.LevelRepeatableRead,
	"read-committed": sql.LevelReadCommitted,
}

// Begin starts a transaction. If it succeeds, the caller must call the end method.
func (c *SQLConn) Begin(ctx context.Context, isolation string) (Response, error) {
	a, err := c.roundTrip(ctx, func(ctx context.Context) (err error) {
		c.tx, err = c.conn.BeginTx(ctx, &sql.TxOptions{Isolation: sqlLevels[isolation]})
		return err
	})
	c.inTransaction = err == nil && a.ServerError == ""
	if !c.inTransaction {
		c.drop()
	}
	return a, err
}

// End commits the transaction, or rolls it back.
func (c *SQLConn) End(ctx context.Context, commit bool) (Response, error) {
	tx := c.tx
	c.tx, c.inTransaction = nil, false
	if tx == nil {
		return Response{}, MarkNoEffect(errConnectionLost)
	}
	finish := tx.Rollback
	if commit {
		finish = tx.Commit
	}
	var failure error
	a, err := c.roundTrip(ctx, func(context.Context) error {
		failure = finish()
		return failure
	})
	if errors.Is(failure, pgx.ErrTxCommitRollback) {
		return Response{}, MarkNoEffect(failure)
	}
	// If COMMIT or ROLLBACK fails, the transaction may still be open. In MySQL, the next BEGIN would then
	// commit it. Drop the connection to prevent that.
	//
	// There is no need to do so after a PostgreSQL error of SQLSTATE class 40, which means that the
	// transaction was rolled back.
	postgres, isPostgres := errors.AsType[*pgconn.PgError](failure)
	rolledBack := isPostgres && strings.HasPrefix(postgres.Code, "40")
	if failure != nil && !rolledBack {
		c.drop()
	}
	return a, err
}

// drop closes the connection, which rolls back any open transaction.
func (c *SQLConn) drop() {
	if c.tx != nil { // an open sql.Tx would hold on to the connection
		c.socket.hangUp()
		_ = c.tx.Rollback()
	}
	c.tx = nil
	if c.conn != nil {
		_ = c.conn.Raw(func(any) error { return driver.ErrBadConn })
		_ = c.conn.Close()
	}
	c.conn = nil
}

// Close implements [Conn]. It rolls back any open transaction.
func (c *SQLConn) Close() {
	c.drop()
	if c.db != nil {
		_ = c.db.Close()
	}
}
