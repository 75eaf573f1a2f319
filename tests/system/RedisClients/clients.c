// clients PORT KILL: hiredis writes at one node, and at the one that this names as a Sentinel. Half-way it runs the command KILL.
#include <assert.h>
#include <hiredis/hiredis.h>
#include <stdlib.h>
#include <unistd.h>

enum { STEPS = 60, KILLED_AT = 20 };

// hiredis knows no Sentinel: programs ask it themselves.
static redisContext *master_by(redisContext *sentinel) {
    redisReply *address = redisCommand(sentinel, "SENTINEL get-master-addr-by-name data");
    assert(address && address->elements == 2);
    redisContext *master = redisConnect(address->element[0]->str, atoi(address->element[1]->str));
    freeReplyObject(address);
    return master;
}

// Returns -1 if the answer is missing, or no number.
static long long number(redisReply *reply) {
    long long value = reply && reply->type == REDIS_REPLY_INTEGER ? reply->integer : -1;
    freeReplyObject(reply);
    return value;
}

int main(int argc, char **argv) {
    assert(argc == 3);
    redisContext *node = redisConnect("127.0.0.1", atoi(argv[1]));
    redisContext *sentinel = redisConnect("127.0.0.1", atoi(argv[1]));
    redisContext *master = master_by(sentinel);
    int moves = 0;
    for (int i = 0; i < STEPS; i++) {
        if (i == KILLED_AT) assert(system(argv[2]) == 0);
        while (master->err || number(redisCommand(master, "HSET hiredis %d %b", i, "\0\xff", (size_t)2)) < 0) {
            assert(++moves < 100);
            usleep(100000);
            redisFree(master);
            master = master_by(sentinel);
        }
        assert(number(redisCommand(node, "INCR hiredis-count")) == i + 1);
    }
    assert(moves > 0 && number(redisCommand(node, "HLEN hiredis")) == STEPS);
}
