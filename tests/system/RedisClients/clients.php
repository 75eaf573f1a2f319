<?php
// clients.php PORT KILL: phpredis counts, and so does a session that is locked for each step. Half-way it runs the command KILL.
[, $port, $kill] = $argv;
ini_set('session.save_handler', 'redis');
ini_set('session.save_path', "tcp://127.0.0.1:$port");
ini_set('redis.session.locking_enabled', '1');
$redis = new Redis();
$redis->connect('127.0.0.1', (int) $port);

for ($i = 0; $i < 60; $i++) {
    if ($i == 20) exec($kill);
    assert($redis->incr('php') === $i + 1);
    session_id('mine');
    assert(session_start());
    assert(($_SESSION['steps'] ?? 0) === $i);
    $_SESSION['steps'] = $i + 1;
    session_write_close();
}
assert($redis->get('PHPREDIS_SESSION:mine') === 'steps|i:60;');
