# The producer, or the workers' code under `sidekiq -r`: see Framework.cs for the protocol.
require 'sidekiq'
require 'sidekiq/api'

sentinels = ENV.fetch('SENTINELS').split(',').map do |address|
  host, port = address.split(':')
  { host: host, port: port.to_i }
end
redis = { url: 'redis://data', sentinels: sentinels, role: :master, network_timeout: 2 }
Sidekiq.configure_client { |config| config.redis = redis }
Sidekiq.configure_server do |config|
  config.redis = redis
  config.options[:poll_interval_average] = 0.5
end

class Record
  include Sidekiq::Job
  sidekiq_retry_in { 1 }

  def perform(id, fails_once)
    if fails_once && !File.exist?("failed-#{id}")
      File.write("failed-#{id}", '')
      raise 'the first attempt fails'
    end
    File.write('runs', "#{id} #{(Time.now.to_f * 1000).to_i}\n", mode: 'a')
  end
end

def execute(verb, queue, id = nil, delay = nil, fails_once = nil)
  if verb == 'enqueue'
    Record.set(queue: queue).perform_in(delay.to_i, id, fails_once == '1')
    return []
  end
  sets = [Sidekiq::Queue.new(queue), Sidekiq::ScheduledSet.new, Sidekiq::RetrySet.new, Sidekiq::DeadSet.new]
  sets.flat_map(&:to_a).select { |job| job.queue == queue }.map { |job| job.args.first }
end

unless Sidekiq.server?
  Sidekiq.logger = Logger.new($stderr)
  $stdout.sync = true
  $stdin.each_line do |line|
    puts ['ok', *execute(*line.split)].join(' ')
  rescue StandardError => e
    warn e.full_message
    puts 'error'
  end
end
