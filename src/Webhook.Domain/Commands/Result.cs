using System.Diagnostics.CodeAnalysis;

namespace Webhook.Domain.Commands;

/// <summary>A request's reply, or the reason why the request was rejected. Never serialized.</summary>
public sealed class Result<T>
    where T : class
{
    public Result(T value) => Value = value;

    private Result(CommandRejected rejection) => Rejection = rejection;

    public T? Value { get; }

    public CommandRejected? Rejection { get; }

    [MemberNotNullWhen(true, nameof(Rejection))]
    [MemberNotNullWhen(false, nameof(Value))]
    public bool IsRejected => Rejection is not null;

    public static implicit operator Result<T>(T value) => new(value);

    public static implicit operator Result<T>(CommandRejected rejection) => new(rejection);

    /// <summary>Converts the value, and passes a rejection on.</summary>
    public Result<TNext> Map<TNext>(Func<T, TNext> convert)
        where TNext : class => IsRejected ? Rejection : new Result<TNext>(convert(Value));
}
