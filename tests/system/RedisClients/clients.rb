# clients.rb PORT KILL: redis-rb writes by Sentinel, and redis-store at one node. Half-way it runs the command KILL.
require 'redis'
require 'redis-store'

port, kill = ARGV
node = { host: '127.0.0.1', port: port.to_i }
redis = Redis.new(url: 'redis://data', sentinels: [node], reconnect_attempts: 100, reconnect_delay: 0.1, reconnect_delay_max: 0.1)
store = Redis::Store.new(**node, namespace: 'store')

60.times do |i|
  system(kill, exception: true) if i == 20
  redis.hset('ruby', i, i)
  store.set("key-#{i}", { step: i }, expire_after: 600)
end
raise 'redis-rb has lost a write' unless redis.hlen('ruby') == 60
raise 'redis-store has lost a write' unless 60.times.all? { |i| store.get("key-#{i}") == { step: i } }

store.flushdb
raise 'redis-store has not cleared just its own keys' unless store.keys.empty? && redis.exists?('ruby')
