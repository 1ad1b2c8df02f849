import java.io.IOException;
import java.net.URI;
import java.net.http.*;
import java.nio.file.*;

class Send {
    static HttpResponse<String> send(String subscription, String eventId, String lesson) throws InterruptedException {
        var url = System.getenv("WEBHOOK_URL").replaceAll("/+$", "") + "/v1/subscriptions/" + subscription + "/events";
        var request = HttpRequest.newBuilder(URI.create(url)).POST(HttpRequest.BodyPublishers.ofString(lesson))
            .headers("Content-Type", "application/json", "Idempotency-Key", eventId, "Authorization", "Bearer " + System.getenv("WEBHOOK_KEY"))
            .timeout(java.time.Duration.ofSeconds(30)).build();
        for (long wait = 1; ; Thread.sleep(1000 * wait)) {
            try {
                var response = HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
                var retryAfter = response.headers().firstValueAsLong("Retry-After");
                var status = response.statusCode();
                if (status == 202 && response.body().contains("\"receipt\"")) return response;
                if (status == 404 && response.body().contains(":subscription-not-found")) return response;
                if (status < 500 && status != 408 && retryAfter.isEmpty()) {
                    var detail = response.headers().firstValue("Location").orElse(response.body());
                    throw new IllegalStateException("Not sent, so keep the event: " + status + " " + detail);
                }
                wait = retryAfter.orElse(1);
            } catch (IOException noResponse) {
                wait = 1;
            }
        }
    }

    public static void main(String[] arguments) throws Exception {
        var response = send("customer-1", "attempt-9f2c41d7e85b4a06b3d1c7a0e64f58b2", Files.readString(Path.of("lesson.json")));
        System.out.println(response.statusCode() + " " + response.body());
    }
}
