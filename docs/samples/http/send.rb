require "net/http"

def send_event(subscription, event_id, lesson)
  url = URI("#{ENV["WEBHOOK_URL"].chomp("/")}/v1/subscriptions/#{subscription}/events")
  headers = { "Content-Type" => "application/json", "Idempotency-Key" => event_id, "Authorization" => "Bearer #{ENV["WEBHOOK_KEY"]}" }
  loop do
    begin
      response = Net::HTTP.post(url, lesson, headers)
      status, retry_after = response.code.to_i, response["Retry-After"]
      return status, response.body if status == 202 && response.body.include?('"receipt"')
      return status, response.body if status == 404 && response.body.include?(":subscription-not-found")
      raise "Not sent, so keep the event: #{status} #{response["Location"] || response.body}" if status < 500 && status != 408 && !retry_after
    rescue SocketError, SystemCallError, IOError, Timeout::Error
      retry_after = nil
    end
    sleep((retry_after || 1).to_i)
  end
end

puts send_event("customer-1", "attempt-9f2c41d7e85b4a06b3d1c7a0e64f58b2", File.read("lesson.json")).join(" ")
