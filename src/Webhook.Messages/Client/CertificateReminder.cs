using Microsoft.Extensions.Logging;

namespace Webhook.Messages;

/// <summary>Logs a daily warning once the sender's remoting certificate, or its CA, is about to expire.</summary>
internal sealed class CertificateReminder : IDisposable
{
    private static readonly TimeSpan WarningPeriod = TimeSpan.FromDays(30);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromDays(1);

    /// <summary>Much shorter than a day, because timers stand still while a machine is suspended.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMinutes(1);

    private readonly DateTimeOffset _expiresAt;
    private readonly ILogger _logger;
    private readonly TimeProvider _clock;
    private readonly ITimer _timer;
    private DateTimeOffset _warnedAt;

    public CertificateReminder(DateTimeOffset expiresAt, ILogger logger, TimeProvider clock)
    {
        _expiresAt = expiresAt.ToUniversalTime();
        _logger = logger;
        _clock = clock;
        Check();
        _timer = clock.CreateTimer(_ => Check(), null, CheckInterval, CheckInterval);
    }

    public void Dispose() => _timer.Dispose();

    private void Check()
    {
        var now = _clock.GetUtcNow();
        if (_expiresAt - now > WarningPeriod || (now - _warnedAt).Duration() < WarningInterval)
        {
            return;
        }

        _warnedAt = now;
        _logger.TryLog(log => log.LogWarning(
            "This sender's remoting certificate or its CA is valid until {ExpiresAt:yyyy-MM-dd}, and nodes will refuse it from "
                + "{RefusedFrom:yyyy-MM-dd}. Renew the certificate, then restart the sender.",
            _expiresAt, _expiresAt + ClusterTls.GracePeriod));
    }
}
