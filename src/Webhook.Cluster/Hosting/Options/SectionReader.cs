using System.Collections;
using System.ComponentModel;
using System.Globalization;
using System.Reflection;
using Webhook.Cluster.Security.Encryption;
using Webhook.Domain;

namespace Webhook.Cluster.Hosting.Options;

/// <summary>
/// Binds a configuration section to an object and collects all errors. The standard binder ignores misspelled keys and stops at
/// the first invalid value.
/// </summary>
/// <param name="errors">Receives the errors.</param>
/// <param name="warnings">Receives warnings about ambiguous values.</param>
internal sealed class SectionReader(ICollection<string> errors, ICollection<string> warnings)
{
    /// <summary>Sets the properties of <paramref name="target"/> from <paramref name="section"/>.</summary>
    public void Fill(object target, IConfigurationSection section)
    {
        var properties = target.GetType().GetProperties(BindingFlags.Public | BindingFlags.Instance);
        if (!string.IsNullOrEmpty(section.Value))
        {
            errors.Add($"{section.Path} is a section and cannot have a value. Its settings are: {Names(properties)}.");
        }

        foreach (var child in section.GetChildren())
        {
            var property = properties.FirstOrDefault(p => p.Name.Equals(child.Key, StringComparison.OrdinalIgnoreCase));
            if (property is null)
            {
                errors.Add($"{child.Path} is unknown. Valid settings in {section.Path}: {Names(properties)}.");
            }
            else if (child.Value is not null
                && string.IsNullOrWhiteSpace(child.Value)
                && !child.GetChildren().Any()
                && !property.PropertyType.IsArray)
            {
                // A blank value counts as unset, because deployment templates render unset variables as blanks.
            }
            else if (Read(property.PropertyType, property.GetValue(target), child) is { } value)
            {
                property.SetValue(target, value);
            }
        }
    }

    /// <summary>Reads the value of <paramref name="section"/>. Returns null to keep the current value.</summary>
    private object? Read(Type type, object? current, IConfigurationSection section)
    {
        if (type.IsArray)
        {
            return ReadArray(type.GetElementType()!, section);
        }

        if (type.Namespace?.StartsWith(nameof(Webhook), StringComparison.Ordinal) == true && type.IsClass)
        {
            current ??= Activator.CreateInstance(type)!;
            Fill(current, section);
            return current;
        }

        foreach (var child in section.GetChildren())
        {
            errors.Add($"{child.Path} is unknown. {section.Path} takes a single value.");
        }

        return section.Value is null ? null : Parse(Nullable.GetUnderlyingType(type) ?? type, section);
    }

    private Array? ReadArray(Type element, IConfigurationSection section)
    {
        if (!string.IsNullOrEmpty(section.Value))
        {
            errors.Add($"{section.Path} is a list. Set its entries as {section.Path}:0, {section.Path}:1 and so on.");
            return null;
        }

        var entries = new List<object>();
        foreach (var child in section.GetChildren())
        {
            if (!int.TryParse(child.Key, NumberStyles.None, CultureInfo.InvariantCulture, out _))
            {
                errors.Add($"{child.Path} is unknown. {section.Path} is a list with entries numbered from 0.");
            }
            else if (Read(element, null, child) is { } entry)
            {
                entries.Add(entry);
            }
        }

        var array = Array.CreateInstance(element, entries.Count);
        ((ICollection)entries).CopyTo(array, 0);
        return array;
    }

    private object? Parse(Type type, IConfigurationSection section)
    {
        var text = TrimEnds(section);
        if (type == typeof(string))
        {
            return section.Key.EndsWith("Path", StringComparison.OrdinalIgnoreCase) && !File.Exists(text)
                ? HomePath.Expand(text)
                : text;
        }

        if (type == typeof(TimeSpan))
        {
            if (TimeSpanText.TryParse(text, out var span, out var reading))
            {
                if (reading is not null)
                {
                    warnings.Add($"{section.Path} is interpreted as {reading}. If that is intended, use {span:c}.");
                }

                return span;
            }
        }
        else if (type == typeof(bool))
        {
            if (text.ToUpperInvariant() is "TRUE" or "YES" or "ON" or "1")
            {
                return true;
            }

            if (text.ToUpperInvariant() is "FALSE" or "NO" or "OFF" or "0")
            {
                return false;
            }
        }
        else if (type.IsEnum)
        {
            // Match names only. Enum.Parse would also accept undefined numeric values.
            if (type.GetEnumNames().FirstOrDefault(n => n.Equals(text, StringComparison.OrdinalIgnoreCase)) is { } name)
            {
                return Enum.Parse(type, name);
            }
        }
        else if (TypeDescriptor.GetConverter(type) is var converter && converter.IsValid(text))
        {
            return converter.ConvertFromInvariantString(text);
        }

        errors.Add($"{section.Path} is not {Expected(type)}.");
        return null;
    }

    /// <summary>
    /// Trims accidental whitespace, line breaks and byte order marks from a value. Passwords keep their spaces.
    /// </summary>
    private static string TrimEnds(IConfigurationSection section) =>
        section.Key.Equals(nameof(CertificateOptions.Password), StringComparison.OrdinalIgnoreCase)
            ? section.Value!.Trim('\r', '\n', '\ufeff')
            : section.Value!.Trim().Trim('\ufeff', '\u200b').Trim();

    private static string Expected(Type type) =>
        type == typeof(TimeSpan) ? $"a valid duration. Use the format {TimeSpanText.Form}"
        : type == typeof(bool) ? "a Boolean. Use true or false"
        : type.IsEnum ? $"a valid value. Use one of: {string.Join(", ", type.GetEnumNames()).ToLowerInvariant()}"
        : "an integer. Use digits only, such as 8080";

    private static string Names(PropertyInfo[] properties) => string.Join(", ", properties.Select(p => p.Name));
}

/// <summary>Expands <c>~</c> in paths that did not pass through a shell.</summary>
internal static class HomePath
{
    /// <summary>Replaces a leading <c>~</c> with the user's home directory.</summary>
    public static string Expand(string path) =>
        path is ['~', '/' or '\\', ..]
            ? Path.Join(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), path[2..])
            : path;
}
